// The header of an installed library with variables.
extern int prompt_version;
extern const int prompt_margins[2];
extern char prompt_widths[4096];
extern void (*prompt_hook)(void);
void prompt_show(void);
void prompt_clear(char *byte);
