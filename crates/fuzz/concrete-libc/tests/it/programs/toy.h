// A harmless library for the tests of calls and of their confinement.
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

struct point { float x, y; int weight; };
struct large { long numbers[5]; };
struct node { struct node *next; char *text; };

extern int toy_counter;
extern const short toy_table[];
extern void (*toy_hook)(const char *);

int toy_count(void);
int (*toy_counter_function(void))(void);
struct point toy_scale(struct point, float factor);
struct large toy_reverse(struct large);
long double toy_halve(long double);
void toy_print(FILE *, const char *format, ...);
void toy_print_list(FILE *, const char *format, va_list);
struct node *toy_prepend(struct node *, const char *text);
void toy_shout(struct node *);
void toy_dispose(void *block, void (*dispose)(void *));
void toy_fill(char *buffer, long size);
double toy_apply(double (*)(int, double, long, long, long, long, long, char, float));
void toy_log(void (*handler)(const char *, va_list), const char *format, ...);
void toy_complain(void (*handler)(const char *, ...));
void toy_greet(void);
void toy_jump(void (*jump)(jmp_buf, int), jmp_buf);
int toy_try(void (*body)(void));
void toy_throw(void);
int *toy_own_variable(void);
int toy_read_number(const char *path);

void toy_hang(void);
long toy_system_call(long number, long first, long second, long third);
// The number of forbidden things that the constructor has achieved.
int toy_escapes(void);
