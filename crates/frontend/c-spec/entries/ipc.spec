# SPDX-License-Identifier: Apache-2.0
# <sys/mman.h>, <sys/ipc.h>, <sys/msg.h>, <sys/sem.h>, <sys/shm.h>, <mqueue.h> and <aio.h>.

struct msqid_ds: inspects uid, gid, mode, msg_qbytes
struct shmid_ds: inspects uid, gid, mode
struct aiocb: inspects aio_fildes

# Mappings. MAP_FIXED is 16.
mmap(address, size, protection, flags, file, offset): returns any;
    when (flags & 16) != 0 { unsupported "a mapping at a fixed address" }
munmap(address, size): unsupported "the removal of a mapping"
mremap(address, size, new_size, flags, ...): unsupported "the move of a mapping"
mprotect(address, size, protection): returns -1..0
msync(address, size, flags): returns -1..0
mlock, munlock(address, size): returns -1..0
mlock2(address, size, flags): returns -1..0
mseal(address, size, flags): unsupported "a mapping that can no longer be removed"
mlockall(flags): returns -1..0
munlockall(): returns -1..0
posix_madvise(address, size, advice): returns 0..;
    when advice < 0 || advice > 4 { unsupported "advice that may discard memory" }; glibc
# The harmless kinds are those of POSIX without MADV_DONTNEED, and those from MADV_MERGEABLE to
# MADV_DODUMP.
madvise(address, size, advice): returns -1..0;
    when advice < 0 || advice > 3 && advice < 12 || advice > 17 {
        unsupported "advice that may discard memory" }; glibc
# A page has at least 4096 bytes.
mincore(address, size, pages): may write pages[(size + 4095) / 4096]; returns -1..0
shm_open(name, flags, mode): reads string name; returns -1..; changes descriptors
shm_unlink, mq_unlink(name): reads string name; returns -1..0
memfd_create(name, flags): reads string name; returns -1..; changes descriptors
posix_mem_offset(address, size, offset, length, file): writes *offset; writes *length; writes *file;
    returns 0..
posix_typed_mem_get_info(file, information): writes *information; returns 0..
posix_typed_mem_open(name, flags, type): reads string name; returns -1..; changes descriptors

# System V. A message starts with its type, a `long`. IPC_RMID is 0, IPC_SET is 1 and IPC_STAT is 2.
ftok(path, project): reads string path
msgget(key, flags): returns -1..
msgsnd(queue, message, size, flags): reads message[size + 4]; may read message[size + 8];
    returns -1..0; may block
msgrcv(queue, message, size, type, flags): may write message[size + 8]; returns -1..size; may block
msgctl, shmctl(id, command, status): returns -1..;
    when command == 0 { }; when command == 1 { reads *status };
    when command == 2 { writes *status };
    otherwise { may write *status? }; glibc
semget(key, count, flags): returns -1..
semop(set, operations, count): reads operations[count]?; returns -1..0; may block
semtimedop(set, operations, count, timeout): reads operations[count]?; reads *timeout?;
    returns -1..0; when timeout == 0 { may block }
semctl(set, number, command, ... argument): returns -1..;
    # IPC_RMID, GETPID, GETVAL, GETNCNT, GETZCNT, SETVAL
    when command == 0 || command == 11 || command == 12 || command >= 14 && command <= 16 { };
    otherwise { unsupported "a pointer in the union of 'semctl'" }; glibc
shmget(key, size, flags): returns -1..
shmat(id, address, flags): returns any;
    when address != 0 { unsupported "a mapping at a fixed address" }
shmdt(address): unsupported "the removal of a mapping"

# Message queues. O_CREAT is 64 and SIGEV_THREAD is 2.
mq_open(name, flags, ...): reads string name; returns -1..; changes descriptors;
    when (flags & 64) != 0 { unchecked "the attributes of a new queue" }; glibc
mq_close(queue): returns -1..0; changes descriptors
mq_getattr(queue, attributes): writes *attributes; returns -1..0
mq_setattr(queue, attributes, old): reads *attributes; writes *old?; returns -1..0;
    inspects mq_flags of attributes
mq_send(queue, message, size, priority): reads message[size]; returns -1..0; may block
mq_timedsend(queue, message, size, priority, deadline): reads message[size]; reads *deadline;
    returns -1..0
mq_receive(queue, message, size, priority): writes message[size]; writes *priority?;
    returns -1..size; may block
mq_timedreceive(queue, message, size, priority, deadline): writes message[size]; writes *priority?;
    reads *deadline; returns -1..size
mq_notify(queue, event): reads *event?; returns -1..0;
    when event != 0 && event->sigev_notify == 2 { keeps event->sival_ptr;
        calls concurrently event->_function(any) };
    when event != 0 { keeps event->sival_ptr }; inspects sigev_notify of event;
    inspects sigev_signo of event if event->sigev_notify == 0; glibc

# Asynchronous transfers access their buffers at any time, not only during calls of the library.
aio_read, aio_write(request): calls concurrently request->_function?(any);
    unsupported "an asynchronous transfer"
aio_fsync(operation, request): calls concurrently request->_function?(any);
    unsupported "an asynchronous transfer"
lio_listio(mode, requests, count, event): calls concurrently event->_function?(any);
    unsupported "an asynchronous transfer"
aio_error(request): reads *request; returns -1..
aio_return(request): updates *request; returns -1..
aio_cancel(file, request): updates *request?; returns -1..2
aio_suspend(requests, count, timeout): reads requests[count]; reads *timeout?; returns -1..0;
    unchecked "the requests of a list"; may block

alias mmap64 = mmap
alias aio_read64 = aio_read
alias aio_write64 = aio_write
alias aio_fsync64 = aio_fsync
alias lio_listio64 = lio_listio
alias aio_error64 = aio_error
alias aio_return64 = aio_return
alias aio_cancel64 = aio_cancel
alias aio_suspend64 = aio_suspend
