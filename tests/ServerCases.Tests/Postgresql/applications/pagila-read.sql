TABLE sales_by_store ORDER BY 1;
TABLE customer_list ORDER BY 1;
SELECT film_in_stock(1, 1) ORDER BY 1;
SELECT title FROM film WHERE fulltext @@ 'drama' ORDER BY film_id;
