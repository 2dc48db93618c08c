SET PERSIST time_zone = '+02:00';
INSTALL COMPONENT 'file://component_validate_password';
SET PERSIST validate_password.policy = LOW;
