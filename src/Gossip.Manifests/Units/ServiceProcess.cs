using System.Globalization;
using System.Text.RegularExpressions;
using Gossip.Core.Templates;

namespace Gossip.Formats.Units;

/// <summary>The variables, user and limits of a service's processes.</summary>
sealed partial class ServiceProcess(Unit unit, UnitPod pod)
{
    /// <summary>The runner, its timer and a probe count against the pod's limit.</summary>
    const int RunnerProcesses = 16, MaxProcesses = 4_194_304;

    /// <summary>Linux's default, of which <c>TasksMax=</c> is a percentage here. systemd's default is 15 % of it.</summary>
    const int UsualPidMax = 32_768, DefaultTasks = UsualPidMax * 15 / 100;

    /// <summary>The range that systemd reserves for <c>DynamicUser=</c>.</summary>
    const int FirstDynamicUser = 61_184, DynamicUsers = 4_336;

    public void Apply()
    {
        ApplyEnvironment();
        ApplyUser();
        ApplyLimits();
        ServiceLimits.ApplyTo(pod, unit);
        pod.Set("WorkingDirectory", Text(unit.Last("WorkingDirectory"), Directory(), "an absolute path or ~"));
        pod.Set("UMask", Text(unit.Last("UMask"), Mode(), "an octal mode such as 0027"));
        pod.Set("Nice", unit.Value(unit.Last("Nice"), text => UnitValues.Integer(text, -20, 19), "from -20 to 19")
            ?.ToString(CultureInfo.InvariantCulture));
        if (unit.Last("Nice")?.Value[0] == '-') pod.AddCapability("SYS_NICE");
        pod.Set("Files", Text(unit.Last("LimitNOFILE"), FileLimit(), "a number, SOFT:HARD or infinity")
            ?.Replace("infinity", "1048576", StringComparison.Ordinal));
        pod.Set("StandardInput", Text(unit.Last("StandardInput"), Input(), "null, or file: with an absolute path"));
        foreach (var key in (string[])["StandardOutput", "StandardError"])
            pod.Set(key, Text(unit.Last(key), Output(), "journal, inherit, null, or file:, append: or truncate: with an absolute path"));
    }

    void ApplyEnvironment()
    {
        var assignments = new SortedDictionary<string, string>(StringComparer.Ordinal);
        foreach (var (entry, word) in unit.Words(unit.All("Environment"), forRunner: true))
        {
            if (word.Split('=', 2) is [var name, var value] && Variable().IsMatch(name)) assignments[name] = value;
            else unit.Invalid(entry, word, "NAME=value: put quotes around an assignment that has spaces");
        }
        foreach (var (name, value) in assignments)
        {
            if (value.Contains('%', StringComparison.Ordinal) || RunnerVariable().IsMatch(name)) pod.Set("Environment", $"{name}={value}");
            else pod.SetVariable(name, value);
        }
        foreach (var entry in unit.All("EnvironmentFile"))
            pod.Set("EnvironmentFile", Text(entry, EnvironmentPath(), "an absolute path without wildcards"));
        pod.Set("UnsetEnvironment", List("UnsetEnvironment", Variable(), "a variable's name"));
    }

    void ApplyUser()
    {
        var isDynamic = unit.IsTrue("DynamicUser");
        var user = Text(unit.Last("User"), Account(), "a user's name or number") ?? (isDynamic ? unit.Name.Template.ObjectName : null);
        pod.Set("User", user);
        // From the name, so that the user keeps its files across restarts.
        if (isDynamic) pod.Set("Dynamic", $"{FirstDynamicUser + Convert.ToInt32(ObjectMeta.HashOf(user)[..7], 16) % DynamicUsers}");
        pod.Set("Group", Text(unit.Last("Group"), Account(), "a group's name or number"));
        pod.Set("SupplementaryGroups", List("SupplementaryGroups", Account(), "a group's name or number"));
        ApplyCapabilities();
        if (!unit.IsTrue("NoNewPrivileges") && !isDynamic) return;
        // Kubernetes rejects the field beside SYS_ADMIN, so the runner sets the flag then.
        if (pod.HasCapability("SYS_ADMIN")) pod.Set("NoNewPrivileges", "yes");
        else UnitPod.At(pod.Container, "securityContext")["allowPrivilegeEscalation"] = false;
    }

    void ApplyCapabilities()
    {
        var listed = List("AmbientCapabilities", ServiceSandbox.Capability(), "a capability such as CAP_NET_BIND_SERVICE");
        if (listed is null || ServiceSandbox.HasPrivateUsers(unit)) return;
        string[] names = [.. listed.ToUpperInvariant().Split(' ').Select(name => name["CAP_".Length..]).Distinct()];
        foreach (var name in names) pod.AddCapability(name);
        pod.Set("Capabilities", string.Join(',', names.Select(name => $"+{name.ToLowerInvariant()}")));
    }

    void ApplyLimits()
    {
        if (unit.Value(unit.Last("CPUQuota"), UnitValues.MilliCpu, "a percentage such as 50%") is { } cpu)
            UnitPod.At(pod.Container, "resources", "limits")["cpu"] = $"{cpu}m";
        var limit = MemoryLimit();
        if (limit is not null) UnitPod.At(pod.Container, "resources", "limits")["memory"] = Quantity(limit.Value);
        if (((long?[])[Size("MemoryLow"), Size("MemoryMin")]).Max() is { } request)
            UnitPod.At(pod.Container, "resources", "requests")["memory"] = Quantity(Math.Min(request, limit ?? request));
        var tasks = unit.Value(unit.Last("TasksMax"), Tasks, "a number, a percentage or infinity") ?? DefaultTasks;
        pod.Annotations[AnnotationReader.PidsLimit] = $"{Math.Min(tasks + RunnerProcesses, MaxProcesses)}";
        if (unit.Last("TasksMax") is { Value: [.., '%'] } share && Tasks(share.Value) is not null)
            unit.Warn(share, $"counts as {tasks}, which is {share.Value} of Linux's default of {UsualPidMax} processes");
        // Plain processes have no such limits.
        var hasLimit = pod.Container["resources"]?["limits"] is not null
            || unit.Last("TasksMax") is { Value: not ("infinity" or [.., '%']) };
        if (hasLimit) pod.RequireIsolation();
    }

    /// <summary>A pod has one limit, and with it no swap.</summary>
    long? MemoryLimit()
    {
        var limit = Size("MemoryMax", "MemoryLimit");
        if (Size("MemoryHigh") is { } high && !(limit <= high))
        {
            unit.Warn(unit.Last("MemoryHigh")!, "counts as MemoryMax=: the unit is killed if it needs more, and not slowed down");
            limit = high;
        }
        if (limit is null && unit.Last("MemorySwapMax") is { Value: not "infinity" } swap)
            unit.Error(swap, "needs MemoryMax=, with which a unit gets no swap");
        return limit;
    }

    static int? Tasks(string text) => text == "infinity" ? MaxProcesses
        : UnitValues.MilliCpu(text) is <= 1000 and var thousandths ? UsualPidMax * thousandths / 1000
        : UnitValues.Integer(text, 1, MaxProcesses);

    long? Size(params string[] keys)
    {
        if (unit.Last(keys) is not { Value: not ("infinity" or "0") } entry) return null;
        if (UnitValues.MilliCpu(entry.Value) is not <= 1000)
            return unit.Value(entry, UnitValues.Size, "a size such as 512M, or a percentage");
        const string Why = "a pod's memory is reserved before its machine is known, so write a size such as 512M";
        if (entry.Key is "MemoryLow" or "MemoryMin" || entry.Value == "100%") unit.Warn(entry, $"has no effect: {Why}");
        else unit.Error(entry, $"cannot be a percentage: {Why}");
        return null;
    }

    static string Quantity(long bytes) => bytes % (1 << 20) == 0 ? $"{bytes >> 20}Mi" : $"{bytes}";

    string? Text(UnitEntry? entry, Regex form, string expected)
    {
        if (entry is null || unit.Expand(entry, entry.Value, forRunner: true) is not { } text) return null;
        if (!form.IsMatch(text)) unit.Invalid(entry, text, expected);
        return text;
    }

    /// <summary>With spaces between the words. Null if there is none.</summary>
    string? List(string key, Regex form, string expected)
    {
        List<string> valid = [];
        foreach (var (entry, word) in unit.Words(unit.All(key)))
        {
            if (form.IsMatch(word)) valid.Add(word);
            else unit.Invalid(entry, word, expected);
        }
        return valid.Count == 0 ? null : string.Join(' ', valid);
    }

    [GeneratedRegex(@"\A[A-Za-z_][A-Za-z0-9_]*\z")]
    private static partial Regex Variable();

    /// <summary>The runner would overwrite these or be changed by them, so only the commands get them.</summary>
    [GeneratedRegex(@"\A(u_|LD_|LC_|GOSSIP_|BASH|PERL|(USER|LOGNAME|HOME|SHELL|HOSTNAME|IFS|ENV|LANG|PATH|POSIXLY_CORRECT)\z)")]
    private static partial Regex RunnerVariable();

    [GeneratedRegex(@"\A[A-Za-z0-9_][A-Za-z0-9_.@-]*\$?\z")]
    private static partial Regex Account();

    [GeneratedRegex(@"\A(null\z|file:/)")]
    private static partial Regex Input();

    [GeneratedRegex(@"\A-?(/|~\z)")]
    private static partial Regex Directory();

    [GeneratedRegex(@"\A-?/[^*?\[]*\z")]
    private static partial Regex EnvironmentPath();

    [GeneratedRegex(@"\A0?[0-7]{1,3}\z")]
    private static partial Regex Mode();

    [GeneratedRegex(@"\A([0-9]{1,10}|infinity)(:([0-9]{1,10}|infinity))?\z")]
    private static partial Regex FileLimit();

    [GeneratedRegex(@"\A((inherit|null|(journal|kmsg|syslog)(\+console)?)\z|(file|append|truncate):/)")]
    private static partial Regex Output();
}
