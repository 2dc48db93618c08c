DROP USER legacy;
