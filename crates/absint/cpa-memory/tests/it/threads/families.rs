// SPDX-License-Identifier: Apache-2.0
//! Loops that create and join threads, and the slots of those.

use super::{assert_open_with, assert_proved_only_without};

#[test]
fn a_loop_joins_all_threads_once() {
    let text = "
        int total;
        void *work(void *unused) {
          pthread_mutex_lock(&lock); total = 1; pthread_mutex_unlock(&lock);
          return 0;
        }
        int main(void) {
          int count = nondet_int();
          if (count > 1000) return 0;
          pthread_t ids[1000];
          for (int i = 0; i < count; i++) if (pthread_create(&ids[i], 0, work, 0)) exit(1);
          for (int j = 0; j < count; j++) pthread_join(ids[j], 0);
          return total;
        }";
    let faults = [
        ("j < count", "j < count - 1"),
        ("j < count", "j <= count"),
        ("j = 0", "j = 1"),
        ("j++", "j += 2"),
        ("ids[j]", "ids[0]"),
        ("&ids[i]", "&ids[i / 2]"),
        ("exit(1)", "continue"),
        ("for (int j", "ids[7] = ids[6]; for (int j"),
        ("for (int j", "if (count > 9) pthread_detach(ids[9]); for (int j"),
        ("return 0;\n        }", "pthread_detach(pthread_self()); return 0; }"),
    ];
    assert_proved_only_without(text, &faults);
}

#[test]
fn only_the_threads_that_have_started_are_joined() {
    let text = "
        int setting;
        void *work(void *unused) { return setting ? 0 : unused; }
        int main(void) {
          while (nondet_int()) {
            pthread_t ids[8];
            int started = 0;
            setting = nondet_int();
            while (started < 8 && !pthread_create(&ids[started], 0, work, 0)) started++;
            for (int i = 0; i < started; i++) pthread_join(ids[i], 0);
          }
        }";
    let faults = [("i < started", "i < 8"), ("pthread_join(ids[i], 0)", "pthread_detach(ids[i])")];
    assert_proved_only_without(text, &faults);
}

#[test]
fn a_thread_is_detached_once() {
    let text = "
        void *work(void *unused) { pthread_detach(pthread_self()); return 0; }
        void *idle(void *unused) { return unused; }
        int main(void) {
          for (pthread_t id;;) {
            pthread_create(&id, 0, work, 0);
            if (!pthread_create(&id, 0, idle, 0)) pthread_detach(id);
          }
        }";
    let faults = [
        ("work, 0);", "work, 0); pthread_detach(id);"),
        ("return 0;", "pthread_detach(pthread_self()); return 0;"),
        ("idle, 0)) pthread_detach(id);", "idle, 0)) pthread_detach(id); pthread_join(id, 0);"),
    ];
    assert_proved_only_without(text, &faults);
}

#[test]
fn each_thread_keeps_to_its_element() {
    let text = "
        struct part { pthread_t id; int input, output[4]; };
        void *work(void *argument) {
          struct part *part = argument;
          for (int k = 0; k < 4; k++) part->output[k] = part->input;
          return 0;
        }
        int main(void) {
          int count = nondet_int(), result = 0;
          struct part *parts = count > 0 ? calloc(count, sizeof *parts) : 0;
          if (!parts) return 1;
          for (int i = 0; i < count; i++) {
            parts[i].input = i;
            if (pthread_create(&parts[i].id, 0, work, &parts[i])) exit(1);
          }
          for (int j = 0; j < count; j++) {
            pthread_join(parts[j].id, 0);
            result |= parts[j].output[0];
          }
          free(parts);
          return result;
        }";
    let faults = [
        ("work, &parts[i]", "work, &parts[i / 2]"),
        ("work, &parts[i]", "work, &parts[i > 0 ? i - 1 : 0]"),
        ("exit(1);", "exit(1); parts[i].input = 0;"),
        ("parts[i].input = i;", "if (i) parts[i - 1].input = i;"),
        ("pthread_join(parts", "result |= parts[j].output[1]; pthread_join(parts"),
        ("result |= parts[j]", "if (j + 1 < count) result |= parts[j + 1]"),
        ("= part->input;", "= part->input ? part[-1].output[0] : 0;"),
        ("= part->input;", "= part->id = 0;"),
    ];
    // An element is known to be free only once all threads have been joined.
    assert_proved_only_without(
        &text.replace("result |= parts[j].output[0];", ""),
        &[faults[0], faults[1], faults[2], faults[3], faults[4], faults[6], faults[7]],
    );
    assert_open_with(text, &faults);
}

#[test]
fn an_index_names_the_element_of_a_thread() {
    let text = "
        int results[65];
        void *work(void *index) { results[(long)index] = 1; return 0; }
        int main(void) {
          pthread_t id;
          for (long i = 0; i < 64; i++) pthread_create(&id, 0, work, (void *)i);
        }";
    let faults = [("] = 1;", "] = results[(long)index + 1];"), ("(void *)i", "(void *)(i & ~1)")];
    assert_proved_only_without(text, &faults);
}
