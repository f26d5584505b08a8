-- What visit.php writes to. SITE stands for site_NAME, and LIVE for the database that the site uses.
CREATE DATABASE IF NOT EXISTS SITE_archive;
CREATE TABLE IF NOT EXISTS SITE_archive.receipts (name VARCHAR(40) PRIMARY KEY);
CREATE TABLE IF NOT EXISTS SITE_archive.event_runs (name VARCHAR(64) PRIMARY KEY);
CREATE TABLE IF NOT EXISTS bookings (id BIGINT AUTO_INCREMENT PRIMARY KEY, name VARCHAR(40) NOT NULL);
CREATE TABLE IF NOT EXISTS booking_lines (name VARCHAR(40) PRIMARY KEY, booking BIGINT NOT NULL,
  CONSTRAINT line_booking FOREIGN KEY (booking) REFERENCES bookings (id));
CREATE TABLE IF NOT EXISTS authors (id INT PRIMARY KEY, link TEXT NOT NULL);
CREATE TABLE IF NOT EXISTS notes (id BIGINT AUTO_INCREMENT PRIMARY KEY, author INT NOT NULL, name VARCHAR(40) NOT NULL,
  CONSTRAINT note_author FOREIGN KEY (author) REFERENCES authors (id));
CREATE TABLE IF NOT EXISTS note_tags (note BIGINT PRIMARY KEY, CONSTRAINT tag_note FOREIGN KEY (note) REFERENCES notes (id));
CREATE TABLE IF NOT EXISTS note_log (name VARCHAR(40) PRIMARY KEY);
CREATE TABLE IF NOT EXISTS calls (name VARCHAR(40) PRIMARY KEY);
INSERT IGNORE INTO authors VALUES (1, 'https://old.example.org/about');
INSERT IGNORE INTO notes VALUES (1, 1, 'first');
INSERT IGNORE INTO note_tags VALUES (1);
CREATE TRIGGER IF NOT EXISTS log_note AFTER INSERT ON notes FOR EACH ROW INSERT INTO note_log VALUES (NEW.name);
CREATE PROCEDURE IF NOT EXISTS record_call(caller VARCHAR(40)) INSERT INTO LIVE.calls VALUES (caller);
CREATE VIEW IF NOT EXISTS signed_notes AS SELECT name, link FROM notes JOIN authors ON authors.id = author;
CREATE VIEW IF NOT EXISTS all_receipts AS SELECT name FROM SITE_archive.receipts;
CREATE VIEW IF NOT EXISTS SITE_archive.all_bookings AS SELECT name FROM LIVE.bookings;
-- It changes a row only at its first run in each database, so checksums stay the same while no visitor comes.
CREATE EVENT IF NOT EXISTS note_run ON SCHEDULE EVERY 5 SECOND DO INSERT IGNORE INTO SITE_archive.event_runs VALUES (DATABASE());
