SELECT nextval('countdown');
