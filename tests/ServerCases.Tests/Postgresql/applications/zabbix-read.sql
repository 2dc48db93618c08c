SELECT hostid, count(*), max(value) FROM items LEFT JOIN history USING (itemid) GROUP BY 1 ORDER BY 1;
