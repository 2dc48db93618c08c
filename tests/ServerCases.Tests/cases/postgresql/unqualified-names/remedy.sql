ALTER FUNCTION unqualified_names.plain(text) SET search_path FROM CURRENT;
ALTER FUNCTION unqualified_names.literal(text) SET search_path FROM CURRENT;
