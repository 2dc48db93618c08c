INSERT tickets (n) VALUES (NEXTVAL(cached));
