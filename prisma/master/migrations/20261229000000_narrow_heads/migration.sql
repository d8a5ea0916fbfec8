-- A head keeps only what a list of objects shows; its checksums are in its slot's row (ADR 0005).
-- The table is copied, because dropped columns would keep their space. Fixed-width columns come first, to avoid padding.
ALTER TABLE "ObjectHead" RENAME TO "WideHead";

CREATE TABLE "ObjectHead" (
    "slot" BIGINT NOT NULL,
    "number" BIGINT NOT NULL,
    "epoch" BIGINT NOT NULL,
    "requestId" BYTEA NOT NULL,
    "object" TEXT NOT NULL
);

INSERT INTO "ObjectHead" SELECT "slot", "number", "epoch", "requestId", "object" FROM "WideHead";
DROP TABLE "WideHead";
ALTER TABLE "ObjectHead" ADD CONSTRAINT "ObjectHead_pkey" PRIMARY KEY ("object");

-- Queries need only a rough distribution of names. By default, each automatic ANALYZE would read 30 000 pages.
ALTER TABLE "ObjectHead" ALTER "slot" SET STATISTICS 10, ALTER "number" SET STATISTICS 0, ALTER "epoch" SET STATISTICS 0,
    ALTER "requestId" SET STATISTICS 0, ALTER "object" SET STATISTICS 10;
ANALYZE "ObjectHead" ("slot", "object");

-- Payloads are compressed already, and no query plan depends on the contents of these columns.
ALTER TABLE "DecidedSlot" ALTER "payload" SET STORAGE EXTERNAL, ALTER "payload" SET STATISTICS 0,
    ALTER "objects" SET STATISTICS 0, ALTER "previousSlots" SET STATISTICS 0;

-- Sweeps over old rows resume after a restart (ADR 0022).
ALTER TABLE "Retention" ADD COLUMN "prunedThrough" BIGINT NOT NULL DEFAULT 0,
    ADD COLUMN "sweptAt" TIMESTAMPTZ(3), ADD COLUMN "sweptSlot" BIGINT;
