INSERT orders () VALUES ();
BEGIN;
INSERT orders () VALUES (), ();
ROLLBACK;
