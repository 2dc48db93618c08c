SELECT plugin_status, @@strict_password_validation FROM information_schema.plugins WHERE plugin_name = 'password_reuse_check';
