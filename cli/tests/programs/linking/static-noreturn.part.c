static _Noreturn void stop(void) { for (;;) {} }
