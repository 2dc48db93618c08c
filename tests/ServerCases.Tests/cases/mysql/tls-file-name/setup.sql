SET GLOBAL ssl_ca = 'ssl/ca.crt';
