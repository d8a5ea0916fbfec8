-- Messages about an incident from before release 0.4.0 do not record what they reported.
UPDATE "AlertDelivery"
   SET "message" = "message" || jsonb_build_object('basis', coalesce("message"->'basis', '{}') || jsonb_build_object('told',
         jsonb_build_object('severity', "message"->'incident'->'severity', 'asks', "message"->'incident'->>'asks' IS NOT NULL)))
 WHERE "message"->'incident' IS NOT NULL AND "message"->'basis'->'told' IS NULL;
