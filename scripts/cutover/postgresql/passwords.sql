ALTER ROLE postgres PASSWORD :'secret';
ALTER ROLE shop PASSWORD :'secret';
