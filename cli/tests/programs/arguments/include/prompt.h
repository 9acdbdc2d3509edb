// The header of an installed library with variables.
extern int prompt_version;
extern void (*prompt_hook)(void);
void prompt_show(void);
void prompt_clear(char *byte);
