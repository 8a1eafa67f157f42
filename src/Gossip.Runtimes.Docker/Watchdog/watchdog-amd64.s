# Kills a singleton's containers when its lease ends. It runs in the engine's PID namespace, and finds their processes by the container
# ids in /proc/PID/cgroup. It goes on after that, because a start may still be under way. Built by scripts/assemble.
#
# LeaseFile.cs describes /lease/lease. If that file cannot be read, its last contents count.

        .intel_syntax noprefix
        .set    base, 0x400000                  # where the one segment, the whole file, is loaded

file:   .byte   0x7f, 'E', 'L', 'F', 2, 1, 1, 0 # 64 bits, little-endian, version 1
        .quad   0
        .short  2, 62                           # an executable, for x86-64
        .long   1
        .quad   base + start - file             # where it begins
        .quad   segment - file
        .quad   0                               # no sections
        .long   0
        .short  64, 56, 1, 64, 0, 0             # sizes of the headers, one segment

segment:
        .long   1, 5                            # loaded, to be read and executed
        .quad   0, base, base
        .quad   end - file, end - file
        .quad   0x10000                         # alignment, also for pages of 64 KiB

        .set    buffer, 0x8000                  # bytes of each buffer on the stack
        .set    time, 0
        .set    boot, 16
        .set    pid, 24
        .set    lease, buffer
        .set    entries, 2 * buffer
        .set    cgroup, 3 * buffer

# r12: end of the lease; r13: /proc; r14, r15: next directory entry and their end
start:  sub     rsp, 4 * buffer
        lea     r12, [rsp + lease]
        lea     rsi, [rip + boot_path]
        lea     rbx, [rsp + cgroup]
        call    load
        mov     rax, [rbx]
        mov     [rsp + boot], rax

check:  lea     rsi, [rip + lease_path]
        lea     rbx, [rsp + lease]
        call    load
        test    rax, rax
        jle     1f
        lea     r12, [rbx + rax]
1:      mov     edi, 7                          # CLOCK_BOOTTIME
        mov     rbp, [rbx + 8]
        mov     rax, [rsp + boot]
        cmp     rax, [rbx]
        je      2f
        xor     edi, edi                        # CLOCK_REALTIME: the node runs on another kernel
        mov     rbp, [rbx + 16]
2:      mov     eax, 228                        # clock_gettime
        lea     rsi, [rsp + time]
        syscall
        imul    rax, [rsp + time], 1000000000
        add     rax, [rsp + time + 8]
        cmp     rax, rbp
        jge     expired
        lea     rdi, [rip + check_interval]
sleep:  mov     eax, 35                         # nanosleep
        xor     esi, esi
        syscall
        jmp     check

expired:
        lea     rsi, [rip + proc_path]
        call    open
        mov     r13, rax
list:   mov     eax, 217                        # getdents64
        mov     rdi, r13
        lea     rsi, [rsp + entries]
        mov     edx, buffer
        syscall
        mov     r14, rsi
        lea     r15, [rsi + rax]
        test    rax, rax
        jg      entry
        call    close
        lea     rdi, [rip + kill_interval]
        jmp     sleep

entry:  cmp     r14, r15
        jae     list
        lea     rsi, [r14 + 19]                 # d_name
        movzx   eax, word ptr [r14 + 16]        # d_reclen
        add     r14, rax
        xor     edx, edx
        mov     rcx, rsi
digit:  movzx   eax, byte ptr [rcx]
        sub     eax, '0'
        cmp     eax, 9
        ja      process
        imul    edx, edx, 10
        add     edx, eax
        inc     rcx
        jmp     digit

process:
        test    edx, edx
        jle     entry                           # not a process
        mov     [rsp + pid], edx
        mov     rdi, r13
        call    open
        mov     rbp, rax
        mov     rdi, rax
        lea     rsi, [rip + cgroup_name]
        lea     rbx, [rsp + cgroup]
        call    load
        lea     r8, [rbx + rax - 63]            # just after the last place where an id fits
        mov     rdi, rbp
        call    close

search: dec     r8
        cmp     r8, rbx
        jb      entry
        mov     rax, [r8 - 8]
        cmp     rax, [rip + conmon]
        je      search                          # Podman's monitor has to record the exit code
        lea     r9, [rsp + lease + 24]
id:     mov     rsi, r9
        add     r9, 64
        cmp     r9, r12
        ja      search
        mov     rdi, r8
        mov     ecx, 8
        repe cmpsq
        jne     id
        mov     eax, 62                         # kill
        mov     edi, [rsp + pid]
        mov     esi, 9                          # SIGKILL
        syscall
        jmp     entry

# Reads the file rsi in the directory rdi into rbx. Returns its length, or a negative error.
load:   call    open
        mov     rdi, rax
        xor     eax, eax                        # read
        mov     rsi, rbx
        mov     edx, buffer
        syscall
        push    rax
        call    close
        pop     rax
        ret

open:   mov     eax, 257                        # openat
        xor     edx, edx                        # O_RDONLY
        syscall
        ret

close:  mov     eax, 3
        syscall
        ret

        .balign 8, 0
check_interval: .quad   0, 100000000
kill_interval:  .quad   0, 500000000
conmon:         .ascii  "-conmon-"
boot_path:      .asciz  "/proc/sys/kernel/random/boot_id"
lease_path:     .asciz  "/lease/lease"
proc_path:      .asciz  "/proc"
cgroup_name:    .asciz  "cgroup"
end:
