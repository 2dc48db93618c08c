-- The types that seeds use, beyond the built-in ones.
CREATE EXTENSION citext;
\if :has_icu
    CREATE COLLATION ignoring_case (PROVIDER = icu, LOCALE = '@colStrength=secondary', DETERMINISTIC = false);
\else
    CREATE COLLATION ignoring_case FROM "C";
\endif
CREATE DOMAIN caseless AS text COLLATE ignoring_case;
CREATE DOMAIN amount AS numeric;
CREATE TYPE pair AS (name text, amount amount);
CREATE TYPE mood AS ENUM ('sad', 'glad');
