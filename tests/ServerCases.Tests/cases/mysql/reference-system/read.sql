SELECT * FROM information_schema.st_spatial_reference_systems WHERE srs_id = 70000;
