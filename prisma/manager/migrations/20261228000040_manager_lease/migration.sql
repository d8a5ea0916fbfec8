-- CreateTable
CREATE TABLE "ManagerLease" (
    "epoch" BIGINT NOT NULL,
    "server" TEXT NOT NULL,
    "node" TEXT NOT NULL,
    "acquiredAt" TIMESTAMPTZ(6) NOT NULL,
    "expiresAt" TIMESTAMPTZ(6) NOT NULL,
    "isReplaced" BOOLEAN NOT NULL DEFAULT false,
    "backupReadyAt" TIMESTAMPTZ(6),

    CONSTRAINT "ManagerLease_pkey" PRIMARY KEY ("epoch")
);

-- CreateTable
CREATE TABLE "ManagerWrite" (
    "id" UUID NOT NULL,
    "epoch" BIGINT NOT NULL,
    "at" TIMESTAMPTZ(6) NOT NULL,

    CONSTRAINT "ManagerWrite_pkey" PRIMARY KEY ("id")
);

-- CreateTable
CREATE TABLE "ManagerState" (
    "name" TEXT NOT NULL,
    "epoch" BIGINT NOT NULL,
    "revision" INTEGER NOT NULL,
    "content" BYTEA NOT NULL,

    CONSTRAINT "ManagerState_pkey" PRIMARY KEY ("name")
);
