-- AlterTable
ALTER TABLE "QuarantinedRequest" ADD COLUMN "finding" TEXT, ADD COLUMN "signatureGroup" TEXT;

-- CreateIndex
CREATE INDEX "QuarantinedRequest_signatureGroup_idx" ON "QuarantinedRequest"("signatureGroup");

-- CreateTable
CREATE TABLE "ReviewJob" (
    "id" TEXT NOT NULL,
    "decision" TEXT NOT NULL,
    "by" TEXT NOT NULL,
    "at" TIMESTAMPTZ(3) NOT NULL,

    CONSTRAINT "ReviewJob_pkey" PRIMARY KEY ("id")
);

-- CreateTable
CREATE TABLE "ReviewResult" (
    "jobId" TEXT NOT NULL,
    "position" INTEGER NOT NULL,
    "requestId" TEXT NOT NULL,
    "runsAs" TEXT,
    "outcome" TEXT NOT NULL,
    "replyStatus" INTEGER,

    CONSTRAINT "ReviewResult_pkey" PRIMARY KEY ("jobId","position")
);

-- CreateIndex
CREATE INDEX "ReviewJob_at_idx" ON "ReviewJob"("at");

-- CreateIndex
CREATE INDEX "ReviewResult_requestId_idx" ON "ReviewResult"("requestId");

-- CreateIndex
CREATE INDEX "ReviewResult_outcome_idx" ON "ReviewResult"("outcome");

-- AddForeignKey
ALTER TABLE "ReviewResult" ADD CONSTRAINT "ReviewResult_jobId_fkey" FOREIGN KEY ("jobId") REFERENCES "ReviewJob"("id") ON DELETE CASCADE ON UPDATE CASCADE;
