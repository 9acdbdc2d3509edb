// SPDX-License-Identifier: Apache-2.0
//! Replaces a real-time kernel by a model in which tasks are threads.
//!
//! There are models of FreeRTOS and CMSIS-RTOS2, over the primitives of [`cfa::threads`].
//!
//! A kernel switches stacks in assembly, so its own code cannot be analysed. If a program starts one, a *model* takes
//! its place: one more translation unit, which is preprocessed with the program's own headers and so has its configuration.
//!
//! ```
//! let text = "void vTaskStartScheduler(void); int main(void) { vTaskStartScheduler(); }";
//! let sources = [cfa::Source { name: "main.c".into(), text: text.into() }];
//! let options = cfa::Options::default();
//! let trees = cfa_c::link::parse(&sources, &options, &[])?;
//! let model = c_rtos::find(&cfa_c::link::link(&sources, &options, trees, cfa_c::link::Kept::Reachable)?).unwrap();
//! assert_eq!(model.kernel.name, "FreeRTOS");
//! assert!(model.text.contains("#include \"FreeRTOS.h\""));
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```
//!
//! `models/kernel.c` has what all kernels share, and each interface has a file that maps its functions to that.
//! `cfa-firmware` adds the interrupt handlers.

use std::collections::BTreeSet;

use cfa::Source;
use cfa::firmware::Kernel;
use cfa_c::link::Linked;

/// A supported RTOS API: how to recognise its use in a program, and the C text of its model.
struct Interface {
    name: &'static str,
    /// The function that starts the scheduler.
    start: &'static str,
    /// A name that the header of this interface declares, but the header of an older interface with
    /// the same `start` does not.
    declared: &'static str,
    /// Names that identify the kernel's sources: a translation unit that defines one of these names
    /// belongs to the kernel.
    markers: &'static [&'static str],
    /// Whether a name is a function of this interface.
    has_function: fn(&str) -> bool,
    /// The allocator that comes with the kernel.
    heap: Option<Heap>,
    /// The C text that precedes `models/kernel.c` in the model; `functions` follows that file.
    prelude: &'static str,
    functions: &'static str,
    /// The text that tells the user what this kernel's model assumes in addition to [`ASSUMPTION`].
    assumption: &'static str,
}

/// The names that identify a kernel's memory allocator, which a program may replace by its own.
#[derive(Clone, Copy)]
struct Heap {
    function: &'static str,
    /// The array from which the kernel's standard allocators take memory. The name is a part of the
    /// interface, since the program may define the array.
    array: &'static str,
}

impl Heap {
    /// Whether the program has no allocator of its own. Adds the unit of a standard one to the `units` of the kernel.
    fn is_standard(self, linked: &Linked<'_>, units: &mut BTreeSet<u32>) -> bool {
        let Some(definition) = linked.symbols.external(self.function).and_then(|it| it.definition)
        else {
            return true;
        };
        let unit = definition.span.file;
        let is_standard =
            linked.symbols.get(linked.symbols.key(unit as usize, self.array)).is_some()
                && linked.sources[unit as usize].text.contains(self.array);
        units.extend(is_standard.then_some(unit));
        is_standard
    }
}

/// The supported kernel interfaces. FreeRTOS comes first, since an implementation of CMSIS-RTOS2
/// may be built on it.
const INTERFACES: [Interface; 2] = [
    Interface {
        name: "FreeRTOS",
        start: "vTaskStartScheduler",
        declared: "vTaskStartScheduler",
        markers: &[
            "vTaskStartScheduler",
            "xQueueGenericSend",
            "xTimerCreateTimerTask",
            "xEventGroupSetBits",
            "xStreamBufferSend",
            "vCoRoutineSchedule",
        ],
        has_function: is_of_freertos,
        heap: Some(Heap { function: "pvPortMalloc", array: "ucHeap" }),
        prelude: "#include \"FreeRTOS.h\"
            #ifdef configTASK_NOTIFICATION_ARRAY_ENTRIES
            #define RTOS_NOTIFICATIONS configTASK_NOTIFICATION_ARRAY_ENTRIES
            #else
            #define RTOS_NOTIFICATIONS 1
            #endif",
        functions: include_str!("models/freertos.c"),
        assumption: "",
    },
    Interface {
        name: "CMSIS-RTOS2",
        start: "osKernelStart",
        declared: "osThreadNew",
        markers: &[
            "osKernelStart",
            "osThreadNew",
            "osDelay",
            "osMutexNew",
            "osSemaphoreNew",
            "osMessageQueueNew",
            "osTimerNew",
            "osEventFlagsNew",
            "osMemoryPoolNew",
        ],
        has_function: |name| {
            name.strip_prefix("os").is_some_and(|it| it.starts_with(char::is_uppercase))
        },
        heap: None,
        prelude: "#include \"cmsis_os2.h\"
            #define RTOS_NOTIFICATIONS 1",
        functions: include_str!("models/cmsis.c"),
        assumption: "; it has memory for all its objects",
    },
];

/// The `void (void)` functions that a kernel offers to the application. One that is not called is no interrupt handler.
pub const PROCEDURES: [&str; 4] =
    ["vTaskStartScheduler", "vTaskEndScheduler", "vTaskSuspendAll", "vCoRoutineSchedule"];

/// Whether `name` has the form of a FreeRTOS function: a prefix for the type of the result, a
/// module, and a verb, as in `xQueueReceive`.
fn is_of_freertos(name: &str) -> bool {
    let modules = ["Task", "Queue", "Timer", "EventGroup", "StreamBuffer", "CoRoutine"];
    let rest =
        ["v", "x", "ux", "ul", "uc", "e", "pc", "pv"].iter().filter_map(|it| name.strip_prefix(it));
    let mut verbs = rest.flat_map(|rest| modules.iter().filter_map(|it| rest.strip_prefix(it)));
    verbs.any(|verb| verb.starts_with(char::is_uppercase))
}

/// Whether `body`, the replacement text of a kernel's hook macro, differs from the kernel's
/// defaults. A default is empty, discards a parameter as in `(void) x`, or calls another `trace`
/// macro.
fn has_effect(body: &str) -> bool {
    let body = body.replace(' ', "");
    let discards_name = body.strip_prefix("(void)").is_some_and(|operand| {
        let name = operand.strip_prefix('(').and_then(|it| it.strip_suffix(')')).unwrap_or(operand);
        name.chars().all(|it| it.is_ascii_alphanumeric())
    });
    !(body.is_empty() || discards_name || body.starts_with("trace"))
}

const ASSUMPTION: &str = "is not analysed, and does what its interface says; each task has enough stack; a computation \
    may take any time, and tasks of one priority may run in any order";

/// The model for the kernel that a program starts.
pub struct Model {
    /// The kernel that the model replaces.
    pub kernel: Kernel,
    /// The index of the source that starts the kernel. Its compiler options apply to the model.
    pub caller: usize,
    /// The file name of the translation unit that is added for the model.
    pub file: String,
    /// The C text of the model, before preprocessing.
    pub text: String,
    /// What the model assumes, as a clause for the user.
    pub assumption: String,
}

impl Model {
    /// Makes starting the kernel an unsupported operation if the program injects code into the
    /// kernel through a tracing or sleep macro. `macros` has the `#define` lines that are in effect
    /// at the end of the model's text.
    pub fn refuse_hooks(&mut self, macros: &str) {
        let as_hook = |line: &'_ str| {
            let (name, rest) = line.strip_prefix("#define ")?.split_once('(')?;
            let body = rest.split_once(')')?.1.trim();
            let is_tracing =
                name.strip_prefix("trace").is_some_and(|it| it.starts_with(char::is_uppercase));
            let is_hook = is_tracing && !name.contains(' ') || name.ends_with("_SLEEP_PROCESSING");
            (is_hook && has_effect(body)).then(|| name.to_owned())
        };
        if let Some(name) = macros.lines().filter_map(as_hook).min() {
            self.text.insert_str(0, &format!("#define RTOS_UNSUPPORTED \"the macro '{name}', by which the kernel runs code of the program\"\n"));
        }
    }
}

/// Whether the text of some source contains the name of a function that starts a supported kernel.
/// This is a cheap necessary condition for [`find`] to succeed.
pub fn may_start_kernel(sources: &[Source]) -> bool {
    let is_named = |it: &Interface| sources.iter().any(|source| source.text.contains(it.start));
    INTERFACES.iter().any(is_named)
}

/// The model for a program, if the code that is linked calls the function that starts a kernel.
pub fn find(linked: &Linked<'_>) -> Option<Model> {
    INTERFACES.iter().find_map(|interface| {
        let Interface {
            name,
            start,
            declared,
            markers,
            has_function,
            heap,
            prelude,
            functions,
            assumption,
        } = *interface;
        let caller = linked.asts.iter().zip(linked.sources).position(|(ast, source)| {
            ast.calls_by_name().any(|(callee, _)| callee == start) && source.text.contains(declared)
        })?;
        let definitions = markers.iter().filter_map(|it| linked.symbols.external(it)?.definition);
        let mut units = BTreeSet::from_iter(definitions.map(|it| it.span.file));
        let replaces_heap = heap.is_some_and(|heap| heap.is_standard(linked, &mut units));
        let called = linked.asts.iter().flat_map(|ast| ast.calls_by_name()).map(|(name, _)| name);
        let all = called.chain(linked.symbols.externals().map(|(name, _)| name));
        let undefined = all
            .filter(|it| has_function(it) && !linked.symbols.defines(it))
            .map(String::from)
            .collect();
        let (file, shared) = (format!("<{name}>"), include_str!("models/kernel.c"));
        Some(Model {
            kernel: Kernel { name, units, undefined },
            caller,
            text: format!(
                "#line 1 {file:?}\n#define RTOS_REPLACES_HEAP {}\n{prelude}\n{shared}\n{functions}",
                u8::from(replaces_heap)
            ),
            file,
            assumption: format!("the kernel of {name} {ASSUMPTION}{assumption}"),
        })
    })
}
