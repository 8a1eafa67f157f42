using System.Collections.Concurrent;
using System.ComponentModel;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Gossip.EndToEnd.CpuTimes;

/// <summary>
/// Counts the CPU time of some processes and all their descendants. It starts them from one thread, whose perf counter they inherit.
/// Unlike a cgroup or a parent's resource usage, that also follows the pods that change their cgroup or outlive their node.
/// </summary>
sealed partial class CpuCounter : IDisposable
{
    readonly BlockingCollection<Task> starts = [];
    readonly FileStream counter;
    int processes;

    /// <exception cref="Win32Exception">The kernel offers no perf counters to this user.</exception>
    public CpuCounter()
    {
        new Thread(RunStarts) { IsBackground = true }.UnsafeStart();
        SafeFileHandle? handle = null;
        RunOnThread(() => handle = OpenForThisThread());
        counter = new FileStream(handle!, FileAccess.Read, bufferSize: 0);
    }

    public int Processes => Volatile.Read(ref processes);

    public void Launch(Action start)
    {
        Interlocked.Increment(ref processes);
        RunOnThread(start);
    }

    public TimeSpan Read()
    {
        Span<byte> nanoseconds = stackalloc byte[sizeof(long)];
        counter.ReadExactly(nanoseconds);
        return TimeSpan.FromTicks(BitConverter.ToInt64(nanoseconds) / TimeSpan.NanosecondsPerTick);
    }

    public void Dispose()
    {
        starts.CompleteAdding();
        counter.Dispose();
    }

    void RunOnThread(Action action)
    {
        var task = new Task(action);
        starts.Add(task);
        task.GetAwaiter().GetResult();
    }

    void RunStarts()
    {
        foreach (var task in starts.GetConsumingEnumerable()) task.RunSynchronously();
    }

    /// <summary>See perf_event_open(2).</summary>
    static SafeFileHandle OpenForThisThread()
    {
        const int Software = 1, TaskClock = 1, Inherit = 1 << 1, CloseOnExec = 1 << 3, ThisThread = 0, AnyCpu = -1, NoGroup = -1;
        var number = RuntimeInformation.ProcessArchitecture == Architecture.Arm64 ? 241 : 298;
        var attributes = new PerfEventAttributes { Type = Software, Config = TaskClock, Flags = Inherit };
        var descriptor = PerfEventOpen(number, attributes, ThisThread, AnyCpu, NoGroup, CloseOnExec);
        return descriptor >= 0 ? new SafeFileHandle(descriptor, ownsHandle: true) : throw new Win32Exception();
    }

    /// <summary>The first version of the structure, which the kernel assumes while its size field is 0.</summary>
    [StructLayout(LayoutKind.Explicit, Size = 64)]
    struct PerfEventAttributes
    {
        [FieldOffset(0)] public uint Type;
        [FieldOffset(8)] public ulong Config;
        [FieldOffset(40)] public ulong Flags;
    }

    [LibraryImport("libc", EntryPoint = "syscall", SetLastError = true)]
    private static partial nint PerfEventOpen(nint number, in PerfEventAttributes attributes, nint pid, nint cpu, nint group, nint flags);
}
