SELECT answer(), status FROM information_schema.events WHERE event_schema = DATABASE();
TABLE orders;
