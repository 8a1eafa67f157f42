using System.Globalization;

namespace Gossip.Formats.Units;

/// <summary>The limits that the runner sets for each command: those of setrlimit(2), and the CPUs that it may use.</summary>
static class ServiceLimits
{
    /// <summary><c>LimitNOFILE=</c> is left to the shell, so that it needs no further program.</summary>
    public const string Keys = "LimitCPU LimitFSIZE LimitDATA LimitSTACK LimitCORE LimitRSS LimitAS LimitNPROC LimitMEMLOCK LimitLOCKS "
        + "LimitSIGPENDING LimitMSGQUEUE LimitNICE LimitRTPRIO LimitRTTIME";

    public static void ApplyTo(UnitPod pod, Unit unit)
    {
        List<string> limits = [];
        foreach (var entry in Keys.Split(' ').Select(key => unit.Last(key)).OfType<UnitEntry>())
        {
            var name = entry.Key["Limit".Length..].ToLowerInvariant();
            var values = Array.ConvertAll(entry.Value.Split(':', 2), text => text == "infinity" ? long.MaxValue : ValueOf(name, text));
            if (values[0] <= values[^1]) limits.Add($"{name}={Format(values[0]!.Value)}:{Format(values[^1]!.Value)}");
            else unit.Invalid(entry, entry.Value, "a limit, SOFT:HARD or infinity");
        }
        pod.Set("Limits", limits.Count == 0 ? null : string.Join(' ', limits));
        var cpus = unit.All("CPUAffinity") is [_, ..] affinity ? affinity : unit.All("AllowedCPUs").TakeLast(1);
        var ranges = cpus.SelectMany(entry => entry.Value.Split([' ', ','], StringSplitOptions.RemoveEmptyEntries), Range).ToArray();
        pod.Set("Cpus", ranges.Length == 0 ? null : string.Join(',', ranges));

        string Range(UnitEntry entry, string word)
        {
            if (word.Split('-', 2).Any(end => UnitValues.Integer(end, 0, 8191) is null))
                unit.Invalid(entry, word, "a CPU or a range of CPUs");
            return word;
        }
    }

    static long? ValueOf(string name, string text) => name switch
    {
        _ when text == "0" => 0,
        "cpu" => UnitValues.Span(text) is { } span ? (long)Math.Ceiling(span.TotalSeconds) : null,
        "rttime" => UnitValues.Integer(text, 0, int.MaxValue) ?? (long?)UnitValues.Span(text)?.TotalMicroseconds,
        "nice" when text is ['+' or '-', ..] => 20 - UnitValues.Integer(text.TrimStart('+'), -20, 19),
        _ => UnitValues.Size(text),
    };

    static string Format(long value) => value == long.MaxValue ? "unlimited" : value.ToString(CultureInfo.InvariantCulture);
}
