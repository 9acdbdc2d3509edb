// The call of the atomic function is enclosed in a section.
// options: data-race
// function: run
int pthread_create(unsigned long *, const void *, void *(*)(void *), void *);
unsigned long thread;
int shared;
void __VERIFIER_atomic_set(void) { shared = 1; }
void *run(void *unused) { __VERIFIER_atomic_set(); return 0; }
int main(void) { pthread_create(&thread, 0, run, 0); }
