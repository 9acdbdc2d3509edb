// SPDX-License-Identifier: Apache-2.0
//! Objects that are private until they are published or handed over.

use cpa_memory::Layers;

use super::{assert_proved_only_without, open_checks};

#[test]
fn a_node_is_private_until_it_is_published() {
    let text = "
        struct node { struct node *next; int divisor; } *head;
        void *work(void *unused) {
          struct node *node = malloc(sizeof *node);
          if (!node) return 0;
          node->divisor = 3;
          pthread_mutex_lock(&lock);
          node->next = head;
          head = node;
          struct node *first = head;
          pthread_mutex_unlock(&lock);
          for (node = first; node; node = node->next) unused = (void *)(long)(6 / node->divisor);
          return 0;
        }
        int main(void) { for (pthread_t id;;) pthread_create(&id, 0, work, 0); }";
    let faults = [
        ("node->divisor = 3;", ""),
        ("node->next = head;", ""),
        ("for (node = first", "node->divisor = 2; for (node = first"),
        ("node = first", "node = head"),
        ("for (node = first", "free(node); for (node = first"),
    ];
    assert_proved_only_without(text, &faults);
}

#[test]
fn a_pointer_is_published_by_a_release() {
    let text = "
        int *latest;
        void *work(void *unused) {
          int *value = malloc(sizeof *value);
          if (!value) return 0;
          *value = 1;
          __atomic_store_n(&latest, value, RELEASE);
          return (void *)(long)*__atomic_load_n(&latest, ACQUIRE);
        }
        int main(void) { for (pthread_t id;;) pthread_create(&id, 0, work, 0); }";
    let faults = [("value, RELEASE", "value, RELAXED"), ("latest, ACQUIRE", "latest, RELAXED")];
    assert_proved_only_without(text, &faults);
}

#[test]
fn the_analysis_of_a_pointer_that_moves_for_ever_ends() {
    let text = "
        void *work(void *argument) { for (char *at = argument; nondet_int(); at++) argument = at; return argument; }
        int main(void) { pthread_t id; pthread_create(&id, 0, work, malloc(1)); }";
    assert_eq!(open_checks(text, Layers::all()), [""; 0]);
}

#[test]
fn a_thread_owns_its_argument() {
    let text = "
        struct job { char *text; };
        struct job *last;
        void *work(void *argument) {
          struct job job = *(struct job *)argument;
          free(argument);
          job.text[3] = 0;
          free(job.text);
          return 0;
        }
        int main(void) {
          for (pthread_t id;;) {
            struct job *job = malloc(sizeof *job);
            if (!job || !(job->text = malloc(4))) exit(1);
            char *text = job->text;
            if (pthread_create(&id, 0, work, job)) { free(text); free(job); }
          }
        }";
    let faults = [
        ("free(job); }", "free(job); } else text[3] = 1;"),
        ("free(job); }", "free(job); } else free(job);"),
        ("free(job); }", "free(job); } else pthread_create(&id, 0, work, job);"),
        ("char *text =", "if (last) job = last; last = job; char *text ="),
        ("job.text[3] = 0;", "((struct job *)argument)->text[3] = 0;"),
        ("malloc(4)", "malloc(3)"),
    ];
    assert_proved_only_without(text, &faults);
}

#[test]
fn a_lock_stays_held_while_its_object_is_published() {
    let text = "
        struct counter { mutex_t lock; int value; };
        void *work(void *argument) {
          struct counter *counter = argument;
          pthread_mutex_lock(&counter->lock); counter->value = 1; pthread_mutex_unlock(&counter->lock);
          return 0;
        }
        int main(void) {
          pthread_t id;
          struct counter *own = calloc(1, sizeof *own), empty = {0};
          if (!own) return 1;
          pthread_mutex_lock(&own->lock);
          pthread_create(&id, 0, work, own);
          own->value = 2;
        }";
    let races = |text: &str| {
        open_checks(text, Layers::all()).iter().any(|check| check.starts_with("data-race"))
    };
    assert!(!races(text));
    assert!(races(&text.replace("pthread_create(", "*own = empty; pthread_create(")));
    let other_block = "struct counter *own, empty;
        for (int i = 0; i < 2; i++) {
          if (!(own = calloc(1, sizeof *own))) return 1;
          if (i == 0) pthread_mutex_lock(&own->lock);
        }";
    let (start, end) =
        (text.find("struct counter *own").unwrap(), text.find("pthread_create").unwrap());
    assert!(races(&[&text[..start], other_block, &text[end..]].concat()));
}
