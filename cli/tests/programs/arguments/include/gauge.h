// The header of an installed library that has no entries.
int gauge_count(void);
void gauge_name(char *name, int room);
void gauge_watch(int *value);
void gauge_update(void);
