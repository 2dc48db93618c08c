INSERT INTO payment (customer_id, staff_id, rental_id, amount, payment_date) VALUES (1, 1, 1, 9.99, '2022-03-03');
UPDATE film SET title = title || 'S' WHERE film_id < 20;
DELETE FROM payment WHERE payment_id = (SELECT min(payment_id) FROM payment);
REFRESH MATERIALIZED VIEW rental_by_category;
