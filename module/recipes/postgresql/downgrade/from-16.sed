# Role memberships have only the ADMIN option. The check refuses memberships whose meaning this would change.
/^GRANT .* GRANTED BY .*;$/ s/( WITH|,) INHERIT (TRUE|FALSE)(, SET FALSE)? GRANTED BY / GRANTED BY /
