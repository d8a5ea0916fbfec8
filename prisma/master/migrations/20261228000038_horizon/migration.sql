-- Rows up to the retention horizon are deleted (ADR 0038).

-- AlterTable
ALTER TABLE "Retention" ADD COLUMN     "droppedThrough" BIGINT NOT NULL DEFAULT 0;
