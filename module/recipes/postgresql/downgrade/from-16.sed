# Role memberships have only the ADMIN option. The check refuses the others, except for members who can change them anyway.
/^GRANT .* GRANTED BY .*;$/ s/( WITH|,) INHERIT (TRUE|FALSE)(, SET FALSE)? GRANTED BY / GRANTED BY /
