SELECT *, f + 0e0, e + 0, hidden FROM kinds ORDER BY id;
