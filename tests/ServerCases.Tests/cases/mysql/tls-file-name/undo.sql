SET GLOBAL ssl_ca = 'ca.pem';
