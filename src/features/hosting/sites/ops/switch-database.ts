/** Where web servers have `programs/switch_database`, which moves a table or a whole version into the live database. */
export const switchDatabaseFolder = "/usr/lib/nonet/switch_database";
