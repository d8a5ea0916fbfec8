/** S3-compatible storage. Objects and folders are named by `s3://` URLs without a slash at the end. */
import { createRequire } from "node:module";
import { join } from "node:path";
import type { S3Access } from "@redoubt/shared";
import type { Dispatcher } from "undici";
import { outboundDispatcher } from "../webhook/outbound.ts";

export interface StoredObject {
  readonly url: string;
  readonly bytes: number;
  /** Milliseconds since 1970. */
  readonly modifiedAt: number;
  readonly etag: string;
}

/** Every error names the URL and the cause. */
export interface ObjectStorage {
  find(url: string): Promise<StoredObject | undefined>;
  /** The objects directly in a folder. */
  list(folder: string): Promise<StoredObject[]>;
  /** Fails if the object is replaced meanwhile. */
  read(object: StoredObject): AsyncIterable<Buffer>;
  /** The object appears only after `pieces` has ended without an error. */
  upload(url: string, pieces: AsyncIterable<Uint8Array>): Promise<void>;
  /** Starts an upload and aborts it, which creates no object. */
  checkWritable(url: string): Promise<void>;
  remove(url: string): Promise<void>;
}

export interface StorageOptions {
  readonly access: S3Access;
  /** Ends all requests except deletions, which clean up after it. */
  readonly signal: AbortSignal;
  readonly dispatcher: () => Promise<Dispatcher>;
}

type Connect = (options: StorageOptions) => ObjectStorage;

/** The AWS SDK is a bundle of its own, which is loaded only for an `s3://` URL. */
export function openObjectStorage(access: S3Access, signal: AbortSignal): ObjectStorage {
  const bundle = join(import.meta.dirname, "..", "..", "servers", "s3-client.cjs");
  const { connect } = createRequire(import.meta.url)(bundle) as { connect: Connect };
  return connect({ access, signal, dispatcher: outboundDispatcher });
}
