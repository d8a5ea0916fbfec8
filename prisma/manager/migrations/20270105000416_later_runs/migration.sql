-- CreateIndex
CREATE INDEX "QuarantinedRequest_rerunRequestId_idx" ON "QuarantinedRequest"("rerunRequestId");

-- Earlier releases recorded a run only with its decision.
UPDATE "QuarantinedRequest" SET "rerunRequestId" = "ReviewResult"."runsAs"
  FROM "ReviewResult"
 WHERE "ReviewResult"."requestId" = "QuarantinedRequest"."requestId" AND "ReviewResult"."runsAs" <> "ReviewResult"."requestId";
