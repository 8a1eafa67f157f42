# gossip-shim PID_FILE RUNC ARGUMENT...
#
# The parent of a container's program. It runs `runc run --detach`, and as a subreaper inherits the program when runc exits. It then copies
# the program's output to its own, and exits with the program's code, or with runc's if that failed. A shell cannot wait for a process
# that it did not start, and a resident runc takes megabytes. Built by scripts/assemble.

        .intel_syntax noprefix
        .set    base, 0x400000                  # where the whole file is loaded

        # Variables, as offsets from the stack pointer. The kernel provides the stack zeroed.
        .set    zeros, 0                        # 32 bytes: the default action of a signal, or an empty set
        .set    reader, 32                      # the two ends of the output pipe
        .set    writer, 36
        .set    polled, 40                      # two of struct pollfd
        .set    status, 56
        .set    buffer, 64
        .set    capacity, 0x100000              # fs.pipe-max-size, so one read empties the pipe. Untouched pages cost nothing.

        .macro  sys number
        mov     eax, \number
        syscall
        .endm

        .macro  must number
        sys     \number
        test    eax, eax
        js      fail
        .endm

file:   .byte   0x7f, 'E', 'L', 'F', 2, 1, 1, 0 # 64 bits, little-endian, version 1
        .quad   0
        .short  2, 62                           # an executable, for x86-64
        .long   1
        .quad   base + start - file, segments - file, 0
        .long   0
        .short  64, 56, 2, 64, 0, 0             # sizes of the headers, two segments
segments:
        .long   1, 5                            # PT_LOAD, readable and executable
        .quad   0, base, base, end - file, end - file, 0x10000
        .long   0x6474e551, 6                   # PT_GNU_STACK, not executable
        .quad   0, 0, 0, 0, 0, 16

start:  mov     rbp, rsp                        # argc, argv, envp
        sub     rsp, capacity + 4096

        # Signals for the process group must not end the shim before the program.
        mov     edi, 2                          # SIG_SETMASK
        lea     rsi, [rip + all]
        xor     edx, edx
        mov     r10d, 8                         # bytes of a set
        must    14                              # rt_sigprocmask

        # The program must not inherit the signals that the node ignores.
        mov     edi, 64
        lea     rsi, [rsp + zeros]
reset:  sys     13                              # rt_sigaction
        dec     edi
        jnz     reset

        mov     edi, -1
        lea     rsi, [rip + all]
        mov     edx, 8
        mov     r10d, 0x80800                   # SFD_CLOEXEC | SFD_NONBLOCK
        must    289                             # signalfd4, to wake on SIGCHLD
        mov     [rsp + polled], eax
        mov     byte ptr [rsp + polled + 4], 1  # POLLIN

        mov     edi, 36                         # PR_SET_CHILD_SUBREAPER
        mov     esi, 1
        must    157                             # prctl

        # The shim keeps the writer open too, so the pipe never reports an end.
        lea     rdi, [rsp + reader]
        mov     esi, 0x80000                    # O_CLOEXEC
        must    293                             # pipe2
        mov     edi, [rsp + reader]
        mov     [rsp + polled + 8], edi
        mov     byte ptr [rsp + polled + 12], 1
        mov     esi, 4                          # F_SETFL
        mov     edx, 0x800                      # O_NONBLOCK
        must    72                              # fcntl
        mov     esi, 0666                       # images open /dev/stdout after they have changed their user
        must    91                              # fchmod

        must    57                              # fork
        jz      child
        mov     edi, eax
        lea     rsi, [rsp + status]
        xor     edx, edx
        xor     r10d, r10d
        must    61                              # wait4, for runc
        xor     ebx, ebx                        # the program's pid while it runs, otherwise 0
        cmp     dword ptr [rsp + status], 0
        jne     copy

        mov     rdi, [rbp + 16]                 # PID_FILE
        xor     esi, esi
        must    2                               # open
        mov     edi, eax
        lea     rsi, [rsp + buffer]
        mov     edx, 16
        must    0                               # read
        sys     3                               # close, or the pod's file system stays busy
digit:  movzx   eax, byte ptr [rsi]
        sub     eax, '0'
        js      parsed
        imul    ebx, ebx, 10
        add     ebx, eax
        inc     rsi
        jmp     digit
parsed: test    ebx, ebx
        jz      fail

        # Other children are orphans of hooks, or of a program in the machine's PID namespace.
reap:   mov     edi, -1
        lea     rsi, [rsp + status]
        mov     edx, 1                          # WNOHANG
        xor     r10d, r10d
        must    61                              # wait4
        jz      sleep
        cmp     eax, ebx
        jne     reap
        xor     ebx, ebx
        jmp     copy

sleep:  lea     rdi, [rsp + polled]
        mov     esi, 2
        mov     edx, -1                         # no timeout
        sys     7                               # poll
        mov     edi, [rsp + polled]
        lea     rsi, [rsp + buffer]
        mov     edx, 128
        sys     0                               # read, to discard a signal

copy:   mov     edi, [rsp + reader]
        lea     rsi, [rsp + buffer]
        mov     edx, capacity
        sys     0                               # read
        mov     rdx, rax
write:  test    rdx, rdx
        jle     copied
        mov     edi, 1
        sys     1                               # write
        add     rsi, rax
        sub     rdx, rax
        test    rax, rax
        jg      write                           # on a full disk the output is lost, and the program runs on
copied: test    ebx, ebx
        jnz     reap

        # As a shell reports it: the exit code, or 128 plus the signal.
        movzx   edi, byte ptr [rsp + status + 1]
        mov     eax, [rsp + status]
        and     eax, 0x7f
        jz      exit
        lea     edi, [rax + 128]
exit:   sys     60

child:  mov     edi, [rsp + writer]
        mov     esi, 1
        must    33                              # dup2
        mov     esi, 2
        must    33
        mov     edi, 2                          # SIG_SETMASK
        lea     rsi, [rsp + zeros]
        xor     edx, edx
        mov     r10d, 8
        must    14                              # rt_sigprocmask
        lea     rsi, [rbp + 24]                 # RUNC ARGUMENT...
        mov     rdi, [rsi]
        mov     rax, [rbp]
        lea     rdx, [rbp + 8 * rax + 16]       # envp
        sys     59                              # execve

fail:   mov     edi, 2
        lea     rsi, [rip + error]
        mov     edx, offset error_size
        sys     1                               # write
        mov     edi, 126
        jmp     exit

all:    .quad   -1
error:  .ascii  "gossip-shim: cannot run runc, or wait for its container\n"
end:
        .set    error_size, end - error
