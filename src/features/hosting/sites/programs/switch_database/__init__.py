"""Written by Nonet. Moves a table, or all that a database has, into the live database of a site."""
