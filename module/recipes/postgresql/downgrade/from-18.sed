# NOT NULL is not a table constraint. pg_dump writes it as one for an inherited column; it becomes an ALTER TABLE.
/^CREATE (UNLOGGED )?TABLE .* \($/ {
    :read
    /;$/! {
        N
        b read
    }
    :move
    s/^(CREATE (UNLOGGED )?TABLE ([^\n]*) \((\n.*)?)\n    (CONSTRAINT [^\n]* )?NOT NULL ([^\n]*[^,\n]),?(\n.*)$/\1\7\
ALTER TABLE ONLY \3 ALTER \6 SET NOT NULL;/
    t move
    s/,\n\)\nINHERITS/\n)\nINHERITS/
}
