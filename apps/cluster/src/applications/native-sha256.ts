/** Every process that computes the names of index objects imports this, for a faster SHA-256. */
import { hash } from "node:crypto";
import { useNativeSha256 } from "@redoubt/application/internal";

useNativeSha256((text) => hash("sha256", text, "hex"));
