-- CreateTable
CREATE TABLE "ApiToken" (
    "name" TEXT NOT NULL,
    "tokenHash" TEXT NOT NULL,
    "role" TEXT NOT NULL,
    "createdBy" TEXT NOT NULL,
    "createdAt" TIMESTAMPTZ(3) NOT NULL,
    "expiresAt" TIMESTAMPTZ(3),
    "lastUsedAt" TIMESTAMPTZ(3),
    "revokedAt" TIMESTAMPTZ(3),

    CONSTRAINT "ApiToken_pkey" PRIMARY KEY ("name")
);

-- CreateTable
CREATE TABLE "TrafficBucket" (
    "seconds" INTEGER NOT NULL,
    "at" TIMESTAMPTZ(3) NOT NULL,
    "observedSeconds" INTEGER NOT NULL,
    "succeeded" INTEGER NOT NULL,
    "clientErrors" INTEGER NOT NULL,
    "serverErrors" INTEGER NOT NULL,
    "attacks" INTEGER NOT NULL,
    "blocked" INTEGER NOT NULL,
    "latencies" INTEGER[],

    CONSTRAINT "TrafficBucket_pkey" PRIMARY KEY ("seconds","at")
);

-- CreateIndex
CREATE UNIQUE INDEX "ApiToken_tokenHash_key" ON "ApiToken"("tokenHash");
