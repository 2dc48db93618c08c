-- Keeps a copy without clients from running roles' checks, until resume_checks. Needs tables.sql.
UPDATE pg_class SET relchecks = 0 WHERE oid IN (SELECT relation FROM :schema.foreign_code() WHERE kind = 'Check');
