// The store to `shared` gets a guard, and the store to `own` none.
// options: data-race
// function: run
int pthread_create(unsigned long *, const void *, void *(*)(void *), void *);
unsigned long thread;
int shared;
void *run(void *unused) { int own[2]; own[0] = 1; shared = 2; return 0; }
int main(void) { pthread_create(&thread, 0, run, 0); }
