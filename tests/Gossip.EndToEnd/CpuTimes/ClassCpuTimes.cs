using System.Collections.Concurrent;
using System.ComponentModel;
using System.Diagnostics;
using Gossip.EndToEnd.CpuTimes;

[assembly: AssemblyFixture(typeof(ClassCpuTimes))]

namespace Gossip.EndToEnd.CpuTimes;

/// <summary>
/// Appends a line for each test class to the file that GOSSIP_CPU_TIMES names: its name, the CPU seconds of the processes that it
/// started, and their number. scripts/report-times prints them.
/// </summary>
public sealed class ClassCpuTimes : IDisposable
{
    readonly string? file = Environment.GetEnvironmentVariable("GOSSIP_CPU_TIMES");
    readonly ConcurrentDictionary<string, Lazy<CpuCounter>> counters = [];

    public ClassCpuTimes()
    {
        if (string.IsNullOrEmpty(file)) return;
        try
        {
            new CpuCounter().Dispose();
            TestProcess.Launcher = start => counters.GetOrAdd(CurrentClass(), _ => new(() => new CpuCounter())).Value.Launch(start);
        }
        catch (Win32Exception error)
        {
            Console.Error.WriteLine($"The classes' CPU times are not recorded, because perf_event_open failed: {error.Message}");
        }
    }

    public void Dispose()
    {
        if (counters.IsEmpty) return;
        List<string> lines = [Line("(the test process itself)", Process.GetCurrentProcess().TotalProcessorTime, processes: 0)];
        foreach (var (name, lazy) in counters)
        {
            using var counter = lazy.Value;
            lines.Add(Line(name, counter.Read(), counter.Processes));
        }
        File.AppendAllLines(file!, lines);
    }

    static string CurrentClass() =>
        TestContext.Current.TestClass?.TestClassName.Replace("Gossip.EndToEnd.", "", StringComparison.Ordinal) ?? "(shared fixtures)";

    static string Line(string name, TimeSpan time, int processes) => $"{name}\t{time.TotalSeconds:F1}\t{processes}";
}
