using System.Diagnostics;
using System.Globalization;
using System.Runtime.InteropServices;
using Gossip.Core.Upgrades;

namespace Gossip.Node.Metrics;

/// <summary>The node's process, under the names of Prometheus' client libraries. For a host app that is the whole app.</summary>
static class ProcessMetrics
{
    public static readonly MetricFamily<Process>[] Families =
    [
        new("gossip_build_info", "The version of the node.", (text, _) => text.Series().Label("version", Releases.Current)
            .Label("runtime", RuntimeInformation.FrameworkDescription).Label("platform", RuntimeInformation.RuntimeIdentifier).Value(1)),
        Of("process_cpu_seconds_total", "User and system CPU time.", _ => Environment.CpuUsage.TotalTime.TotalSeconds),
        Of("process_resident_memory_bytes", "Resident memory.", process => process.WorkingSet64),
        Of("process_virtual_memory_bytes", "Address space, most of which is only reserved.", process => process.VirtualMemorySize64),
        Of("process_start_time_seconds", "When the process started.", process => new DateTimeOffset(process.StartTime).ToUnixTimeSeconds()),
        Of("process_open_fds", "Open file descriptors or handles.", process => OperatingSystem.IsMacOS() ? null : process.HandleCount),
        Of("process_max_fds", "The limit of open file descriptors.", _ => MaxFiles()),
    ];

    static MetricFamily<Process> Of(string name, string help, Func<Process, double?> value) =>
        new(name, help, (text, process) => text.Sample([], value(process)));

    static long? MaxFiles()
    {
        const string Limits = "/proc/self/limits", Line = "Max open files";
        return File.Exists(Limits)
            && File.ReadLines(Limits).FirstOrDefault(line => line.StartsWith(Line, StringComparison.Ordinal)) is { } found
            && long.TryParse(found[Line.Length..].TrimStart().Split(' ')[0], CultureInfo.InvariantCulture, out var soft)
            ? soft
            : null;
    }
}
