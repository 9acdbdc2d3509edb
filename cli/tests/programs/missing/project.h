/* What the other files of a project would define. */
struct job { int id; };
extern int level;
extern const int table_length;
extern volatile unsigned char status_register;
void job_free(struct job *job);
void parse_options(int argc, char **argv);
void die(const char *message);
_Noreturn void fatal(const char *message);
int limit(void);
void *worker(void *argument);
int nondet_int(void);
