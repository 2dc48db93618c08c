INSERT orders () VALUES ();
