-- AlterTable
ALTER TABLE "ScreeningRule" ADD COLUMN     "action" TEXT NOT NULL DEFAULT 'count',
ADD COLUMN     "backtest" JSONB,
ADD COLUMN     "counted" JSONB,
ADD COLUMN     "description" TEXT NOT NULL DEFAULT '',
ADD COLUMN     "errors" BIGINT NOT NULL DEFAULT 0,
ADD COLUMN     "holdSeconds" INTEGER NOT NULL DEFAULT 3600,
ADD COLUMN     "origin" TEXT NOT NULL DEFAULT 'console',
ADD COLUMN     "rate" JSONB,
ADD COLUMN     "revision" INTEGER NOT NULL DEFAULT 1,
ADD COLUMN     "updatedBy" TEXT NOT NULL DEFAULT '';

-- CreateTable
CREATE TABLE "ScreeningRuleChange" (
    "id" TEXT NOT NULL,
    "name" TEXT NOT NULL,
    "revision" INTEGER NOT NULL,
    "change" TEXT NOT NULL,
    "definition" JSONB NOT NULL,
    "by" TEXT NOT NULL,
    "reason" TEXT,
    "at" TIMESTAMPTZ(3) NOT NULL,

    CONSTRAINT "ScreeningRuleChange_pkey" PRIMARY KEY ("id")
);

-- CreateIndex
CREATE INDEX "ScreeningRuleChange_name_at_idx" ON "ScreeningRuleChange"("name", "at");
