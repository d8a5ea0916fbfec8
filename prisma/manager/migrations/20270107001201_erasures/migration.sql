-- CreateTable
CREATE TABLE "Deletion" (
    "object" TEXT NOT NULL,
    "version" BIGINT NOT NULL,
    "deletedAt" TIMESTAMPTZ(3) NOT NULL,
    "slot" BIGINT NOT NULL,
    "requestId" TEXT NOT NULL,
    "principal" TEXT NOT NULL,
    "user" TEXT,

    CONSTRAINT "Deletion_pkey" PRIMARY KEY ("object","version")
);

-- CreateTable
CREATE TABLE "Erasure" (
    "id" TEXT NOT NULL,
    "kind" TEXT NOT NULL,
    "title" TEXT NOT NULL,
    "state" TEXT NOT NULL,
    "requestedBy" TEXT NOT NULL,
    "requestedAt" TIMESTAMPTZ(3) NOT NULL,
    "reason" TEXT NOT NULL,
    "approvedBy" TEXT,
    "jobId" TEXT,
    "finishedAt" TIMESTAMPTZ(3),
    "notice" TEXT,
    "receipt" JSONB,

    CONSTRAINT "Erasure_pkey" PRIMARY KEY ("id")
);

-- CreateTable
CREATE TABLE "ErasedObject" (
    "erasureId" TEXT NOT NULL,
    "object" TEXT NOT NULL,
    "through" BIGINT NOT NULL,
    "user" TEXT,

    CONSTRAINT "ErasedObject_pkey" PRIMARY KEY ("erasureId","object")
);

-- CreateIndex
CREATE INDEX "Deletion_deletedAt_object_version_idx" ON "Deletion"("deletedAt", "object", "version");

-- CreateIndex
CREATE INDEX "Deletion_user_idx" ON "Deletion"("user");

-- CreateIndex
CREATE INDEX "Erasure_requestedAt_idx" ON "Erasure"("requestedAt");

-- CreateIndex
CREATE INDEX "Erasure_state_idx" ON "Erasure"("state");

-- CreateIndex
CREATE INDEX "ErasedObject_object_idx" ON "ErasedObject"("object");

-- CreateIndex
CREATE INDEX "ErasedObject_user_idx" ON "ErasedObject"("user");

-- AddForeignKey
ALTER TABLE "ErasedObject" ADD CONSTRAINT "ErasedObject_erasureId_fkey" FOREIGN KEY ("erasureId") REFERENCES "Erasure"("id") ON DELETE CASCADE ON UPDATE CASCADE;
