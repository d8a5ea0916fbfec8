/** {@link ObjectStorage} over the AWS SDK. Everything is configured explicitly, so the SDK never looks for credentials by itself. */
import { createHash } from "node:crypto";
import { Readable } from "node:stream";
import { paginateListObjectsV2, S3, type _Object as Listed, type ObjectVersion } from "@aws-sdk/client-s3";
import { Upload } from "@aws-sdk/lib-storage";
import { parseS3Url, S3_URL_EXPECTED, withS3Version } from "@redoubt/shared";
import type { ObjectStorage, StorageOptions, StoredObject } from "./index.ts";
import { S3_PART_BYTES, transportOf } from "./transport.ts";

/** Attempts of each S3 request. @limit Backups */
const S3_ATTEMPTS_MAX = 4;
/** Pages of 1 000 objects or versions that are listed to find the newest backup in a folder. @limit Backups */
const S3_PAGES_MAX = 100;
const PARTS_AT_ONCE = 3;
const CAUSE_CHARACTERS_MAX = 300;

const CAUSES: Readonly<Record<string, string>> = {
  NoSuchBucket: "the bucket does not exist",
  NoSuchKey: "it does not exist",
  NoSuchVersion: "the version does not exist",
  InvalidAccessKeyId: "the server does not know the access key (AWS_ACCESS_KEY_ID)",
  SignatureDoesNotMatch: "the secret is wrong (AWS_SECRET_ACCESS_KEY)",
  AccessDenied: "access denied",
  PermanentRedirect: "the bucket is in another region (AWS_REGION)",
  PreconditionFailed: "it was replaced while it was read",
};

type SdkError = Error & { $metadata?: { httpStatusCode?: number } };

function causeOf(error: unknown): string {
  if (error instanceof AggregateError) return error.errors.map(causeOf).join("; ");
  const { name, message, $metadata } = error as SdkError;
  const status = $metadata?.httpStatusCode === undefined ? "" : `HTTP ${$metadata.httpStatusCode}: `;
  // The text comes from the server.
  const [line = ""] = String(message).split(/\p{Cc}/u);
  return CAUSES[name] ?? `${status}${line.slice(0, CAUSE_CHARACTERS_MAX)}`;
}

function placeOf(url: string): { Bucket: string; Key: string } {
  const place = parseS3Url(url);
  if (!place) throw new Error(S3_URL_EXPECTED);
  return { Bucket: place.bucket, Key: place.key };
}

const objectOf = (bucket: string, { Key, Size = 0, LastModified, ETag = "" }: Listed): StoredObject => ({
  url: `s3://${bucket}/${Key}`,
  bytes: Size,
  modifiedAt: LastModified?.getTime() ?? 0,
  etag: ETag,
});

export function clientOf(options: StorageOptions): S3 {
  const { key, secret, sessionToken, region, endpoint } = options.access;
  const client = new S3({
    region,
    credentials: { accessKeyId: key, secretAccessKey: secret, ...(sessionToken && { sessionToken }) },
    ...(endpoint !== null && { endpoint, forcePathStyle: true }),
    ignoreConfiguredEndpointUrls: true,
    // "auto", which a user's AWS configuration may ask for, queries the instance metadata service.
    defaultsMode: "standard",
    maxAttempts: S3_ATTEMPTS_MAX,
    // Many S3-compatible servers refuse the SDK's newer checksums.
    requestChecksumCalculation: "WHEN_REQUIRED",
    responseChecksumValidation: "WHEN_REQUIRED",
    expectContinueHeader: false,
    requestHandler: transportOf(options),
  });
  // All servers know this checksum, and buckets with Object Lock require one.
  client.middlewareStack.add(
    (next) => (args) => {
      const { body, headers } = args.request as { body?: unknown; headers: Record<string, string> };
      if (body instanceof Uint8Array) headers["content-md5"] = createHash("md5").update(body).digest("base64");
      return next(args);
    },
    { step: "build" },
  );
  return client;
}

class S3Storage implements ObjectStorage {
  readonly #options: StorageOptions;
  readonly #client: S3;

  constructor(options: StorageOptions) {
    this.#options = options;
    this.#client = clientOf(options);
  }

  /** Lists instead of asking with HEAD, whose errors have no body and so no cause. */
  async find(url: string): Promise<StoredObject | undefined> {
    const { Bucket, Key } = placeOf(url);
    const listing = this.#client.listObjectsV2({ Bucket, Prefix: Key, MaxKeys: 1 });
    const [first] = (await listing.catch(this.#failure("read", url))).Contents ?? [];
    return first?.Key === Key ? objectOf(Bucket, first) : undefined;
  }

  async list(folder: string): Promise<StoredObject[]> {
    const { Bucket, Key } = placeOf(folder);
    const input = { Bucket, Prefix: Key && `${Key}/`, Delimiter: "/" };
    const pages: StoredObject[][] = [];
    try {
      for await (const { Contents = [] } of paginateListObjectsV2({ client: this.#client }, input))
        if (pages.push(Contents.map((listed) => objectOf(Bucket, listed))) > S3_PAGES_MAX)
          throw new Error("it holds too many objects; name one of them");
    } catch (error) {
      this.#failure("list", folder)(error);
    }
    return pages.flat();
  }

  versionsIn(folder: string): Promise<StoredObject[]> {
    const { Bucket, Key } = placeOf(folder);
    return this.#versions(Bucket, Key && `${Key}/`).catch(this.#failure("list the versions in", folder));
  }

  async versionsOf(url: string): Promise<StoredObject[]> {
    const { Bucket, Key } = placeOf(url);
    const versions = await this.#versions(Bucket, Key).catch(this.#failure("list the versions of", url));
    return versions.filter((version) => version.url === url);
  }

  /** The SDK has no paginator for this listing. */
  async #versions(Bucket: string, Prefix: string): Promise<StoredObject[]> {
    const pages: ObjectVersion[][] = [];
    // SeaweedFS calls an object from before versioning the latest even after it was deleted or overwritten.
    const deleted = new Set<string | undefined>();
    for (let from = {}; ;) {
      const page = await this.#client.listObjectVersions({ Bucket, Prefix, Delimiter: "/", ...from });
      if (pages.push(page.Versions ?? []) > S3_PAGES_MAX) throw new Error("there are too many; name one of them");
      for (const { Key, IsLatest } of page.DeleteMarkers ?? []) if (IsLatest) deleted.add(Key);
      if (!page.IsTruncated) break;
      from = { KeyMarker: page.NextKeyMarker, VersionIdMarker: page.NextVersionIdMarker };
    }
    return pages.flat().map((listed, at, all) => ({
      ...objectOf(Bucket, listed),
      versionId: listed.VersionId ?? "null",
      ...((!listed.IsLatest || deleted.has(listed.Key)) && { hidden: "deleted" }),
      ...(all[at - 1]?.Key === listed.Key && { hidden: "overwritten" }),
    }));
  }

  async version(url: string, versionId: string): Promise<StoredObject> {
    const request = this.#client.getObject({ ...placeOf(url), VersionId: versionId, Range: "bytes=0-0" });
    const found = await request.catch(this.#failure("read", withS3Version(url, versionId)));
    const bytes = Number(found.ContentRange?.split("/")[1] ?? found.ContentLength);
    return { url, bytes, modifiedAt: found.LastModified?.getTime() ?? 0, etag: found.ETag ?? "", versionId };
  }

  /** In ranges, so that no connection idles while the reader is busy. */
  async *read({ url, bytes, etag, versionId }: StoredObject): AsyncGenerator<Buffer, void> {
    const same = versionId === undefined ? etag && { IfMatch: etag } : { VersionId: versionId };
    for (let from = 0; from < bytes; from += S3_PART_BYTES) {
      const Range = `bytes=${from}-${Math.min(bytes, from + S3_PART_BYTES) - 1}`;
      const request = this.#client.getObject({ ...placeOf(url), Range, ...same });
      yield* (await request.catch(this.#failure("read", withS3Version(url, versionId)))).Body as Readable;
    }
  }

  async upload(url: string, pieces: AsyncIterable<Uint8Array>): Promise<void> {
    const Body = Readable.from(pieces);
    const upload = new Upload({
      client: this.#client,
      params: { ...placeOf(url), Body },
      partSize: S3_PART_BYTES,
      queueSize: PARTS_AT_ONCE,
      // The library would report a failed clean-up instead of the cause.
      leavePartsOnError: true,
    });
    try {
      await upload.done();
    } catch (error) {
      const { uploadId: UploadId } = upload;
      if (UploadId) await this.#client.abortMultipartUpload({ ...placeOf(url), UploadId }).catch(() => undefined);
      if (error === Body.errored) throw error;
      this.#failure("write", url)(error);
    } finally {
      Body.destroy();
    }
  }

  async checkWritable(url: string): Promise<void> {
    const { UploadId } = await this.#client.createMultipartUpload(placeOf(url)).catch(this.#failure("write", url));
    await this.#client
      .abortMultipartUpload({ ...placeOf(url), UploadId })
      .catch(this.#failure("abort uploads to", url));
  }

  async remove(url: string): Promise<string | undefined> {
    const answer = await this.#client.deleteObject(placeOf(url)).catch(this.#failure("delete", url));
    return answer.DeleteMarker ? (answer.VersionId ?? "null") : undefined;
  }

  async removeVersion(url: string, VersionId: string): Promise<void> {
    await this.#client
      .deleteObject({ ...placeOf(url), VersionId })
      .catch(this.#failure("delete", withS3Version(url, VersionId)));
  }

  #failure(action: string, url: string): (error: unknown) => never {
    const { access, signal } = this.#options;
    return (error) => {
      const server = access.endpoint ?? `Amazon S3 in ${access.region}`;
      const message = `cannot ${action} ${url} at ${server}: ${causeOf(signal.reason ?? error)}`;
      throw Object.assign(new Error(message), { status: (error as SdkError).$metadata?.httpStatusCode });
    };
  }
}

export const connect = (options: StorageOptions): ObjectStorage => new S3Storage(options);
