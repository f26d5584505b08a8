/* Written by Nonet. A standby reads only what it changes, so after a takeover it would have to fetch the rest from its disk.
   While its buffer pool has free pages, this reads the indexes that fit, the smallest first. */
DELIMITER //
FOR found IN (
  SELECT database_name, table_name, index_name, SUM(stat_value) OVER (ORDER BY stat_value ROWS UNBOUNDED PRECEDING) AS pages
  FROM mysql.innodb_index_stats WHERE stat_name = 'size' ORDER BY pages
) DO
  BEGIN
    /* A table may be gone, or be altered at this moment. */
    DECLARE CONTINUE HANDLER FOR SQLEXCEPTION SET @failed = 1;
    IF @@read_only AND found.pages * @@innodb_page_size < @@innodb_buffer_pool_size
      AND (SELECT SUM(free_buffers) / SUM(pool_size) FROM information_schema.innodb_buffer_pool_stats) > 0.1 THEN
      EXECUTE IMMEDIATE CONCAT('SET STATEMENT lock_wait_timeout = 1 FOR SELECT COUNT(*) INTO @rows FROM `',
        REPLACE(found.database_name, '`', '``'), '`.`', REPLACE(found.table_name, '`', '``'),
        '` FORCE INDEX (`', REPLACE(found.index_name, '`', '``'), '`)');
    END IF;
  END;
END FOR//
