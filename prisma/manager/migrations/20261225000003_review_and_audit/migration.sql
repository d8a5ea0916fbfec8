-- AlterTable
ALTER TABLE "QuarantinedRequest" ADD COLUMN "payloadKey" TEXT;

UPDATE "QuarantinedRequest" SET "payloadKey" = encode(sha256(convert_to("operation" || chr(10), 'UTF8') || "payload"), 'hex');

-- CreateIndex
CREATE INDEX "QuarantinedRequest_payloadKey_at_idx" ON "QuarantinedRequest"("payloadKey", "at");

-- CreateTable
CREATE TABLE "AuditResult" (
    "sequence" BIGINT NOT NULL,
    "outcome" TEXT NOT NULL,
    "summary" TEXT NOT NULL,
    "error" TEXT,
    "seal" BYTEA NOT NULL,

    CONSTRAINT "AuditResult_pkey" PRIMARY KEY ("sequence")
);

-- AddForeignKey
ALTER TABLE "AuditResult" ADD CONSTRAINT "AuditResult_sequence_fkey" FOREIGN KEY ("sequence") REFERENCES "AuditEntry"("sequence") ON DELETE CASCADE ON UPDATE CASCADE;
