TABLE orders;
