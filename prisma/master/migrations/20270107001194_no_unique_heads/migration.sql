-- The heads of unique values are read from the master's store (ADR 0005).
-- The table is copied, because deleted rows would keep their space.
ALTER TABLE "ObjectHead" RENAME TO "FormerHead";

CREATE TABLE "ObjectHead" (
    "slot" BIGINT NOT NULL,
    "number" BIGINT NOT NULL,
    "epoch" BIGINT NOT NULL,
    "requestId" BYTEA NOT NULL,
    "object" TEXT NOT NULL
);

INSERT INTO "ObjectHead" SELECT "slot", "number", "epoch", "requestId", "object" FROM "FormerHead" WHERE "object" NOT LIKE '$unique/%';
DROP TABLE "FormerHead";
ALTER TABLE "ObjectHead" ADD CONSTRAINT "ObjectHead_pkey" PRIMARY KEY ("object");

ALTER TABLE "ObjectHead" ALTER "slot" SET STATISTICS 10, ALTER "number" SET STATISTICS 0, ALTER "epoch" SET STATISTICS 0,
    ALTER "requestId" SET STATISTICS 0, ALTER "object" SET STATISTICS 10;
ANALYZE "ObjectHead" ("slot", "object");
