-- Creates the tablespace :name in the new folder :folder. It gets its owner and privileges with the roles.
COPY (SELECT :'folder') TO PROGRAM 'read -r folder && mkdir -p -- "$folder" && sync -- "${folder%/*}" "${folder%/*/*}"';
CREATE TABLESPACE :"name" LOCATION :'folder';
COMMENT ON TABLESPACE :"name" IS 'vmproxy_cutover placeholder';
