-- CreateTable
CREATE TABLE "ClusterStamp" (
    "row" INTEGER NOT NULL DEFAULT 1,
    "cluster" TEXT NOT NULL,
    "database" TEXT NOT NULL,
    "id" TEXT NOT NULL,
    "revision" BIGINT NOT NULL,

    CONSTRAINT "ClusterStamp_pkey" PRIMARY KEY ("row")
);
