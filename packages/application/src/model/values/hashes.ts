/** Hash functions for handlers and acceptance tests, which cannot import `node:crypto`. Strings are hashed as UTF-8. */
import { hmac } from "@noble/hashes/hmac.js";
import { md5 as md5Bytes, sha1 as sha1Bytes } from "@noble/hashes/legacy.js";
import { sha256 as sha256Bytes, sha512 as sha512Bytes } from "@noble/hashes/sha2.js";
import { bytesToHex, utf8ToBytes } from "@noble/hashes/utils.js";

/** SHA-256 as 64 hexadecimal digits. */
export const sha256 = (text: string): string => bytesToHex(sha256Bytes(utf8ToBytes(text)));

/** SHA-512 as 128 hexadecimal digits. */
export const sha512 = (text: string): string => bytesToHex(sha512Bytes(utf8ToBytes(text)));

/** SHA-1 as 40 hexadecimal digits, for formats that require it. It is not collision resistant. */
export const sha1 = (text: string): string => bytesToHex(sha1Bytes(utf8ToBytes(text)));

/** MD5 as 32 hexadecimal digits, for formats that require it. It is not collision resistant. */
export const md5 = (text: string): string => bytesToHex(md5Bytes(utf8ToBytes(text)));

/** HMAC-SHA-256 as 64 hexadecimal digits. */
export const hmacSha256 = (key: string, text: string): string =>
  bytesToHex(hmac(sha256Bytes, utf8ToBytes(key), utf8ToBytes(text)));
