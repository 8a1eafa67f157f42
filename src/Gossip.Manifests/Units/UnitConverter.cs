namespace Gossip.Formats.Units;

/// <summary>
/// Turns each service, with its timer, into an application. Its objects do not depend on which other units exist: the nodes resolve
/// references when they place and start pods. Units applied earlier only supply a missing half of such a pair, serve for checks, and
/// show where the files are that a new unit shares with them.
/// </summary>
static class UnitConverter
{
    /// <summary>What each unit counts for its copy of the runner. That is larger, but 1,000 units must fit the budget.</summary>
    const int RunnerBytes = 14 << 10;

    public static IReadOnlyList<Application> Convert(IReadOnlyList<SourceFile> files, ConvertContext context)
    {
        AppliedUnit[] applied =
            [.. context.Applied.Where(each => each.Namespace == context.Namespace).Select(AppliedUnit.Of).OfType<AppliedUnit>()];
        var pairs = Pair(files, applied, context);
        foreach (var (service, _) in pairs) context.Budget.Spend(RunnerBytes, service.Files[0].Path, default, "");
        var known = pairs.SelectMany(pair => new[] { pair.Service.Name, pair.Timer?.Name })
            .Concat(applied.SelectMany(unit => new[] { unit.Service, unit.Timer })).ToHashSet();
        var workloads = pairs.ConvertAll(pair =>
            new UnitWorkload(pair.Service, pair.Timer, context.Namespace, known.Contains, ZoneOf(pair.Timer, applied, context)));

        var all = applied.DistinctBy(unit => unit.Workload.Name).ToDictionary(unit => unit.Workload.Name, StringComparer.Ordinal);
        foreach (var (record, service) in workloads.Zip(pairs, (workload, pair) => (workload.Record, pair.Service)))
        {
            if (all.TryGetValue(record.Workload.Name, out var other) && other.Service != record.Service)
                service.Error(null, $"would be named {record.Workload.Name} in the cluster, as {other.Service} is: rename one of them");
            all[record.Workload.Name] = record;
        }
        foreach (var workload in workloads) CheckLinks(workload, all);
        foreach (var workload in workloads.Where(workload => workload.Record.Data.Length > 0))
        {
            var pinned = Array.Find(applied, unit => unit.Service == workload.Record.Service && unit.Data.Length > 0);
            workload.StartBeside(pinned?.Companions ?? UnitState.CompanionsOf(workload.Record, all.Values));
        }
        return workloads.ConvertAll(workload => workload.ToApplication());
    }

    /// <summary>A timer that is not applied again keeps its zone, wherever its service is applied from.</summary>
    static string ZoneOf(Unit? timer, AppliedUnit[] applied, ConvertContext context) =>
        timer is not null && timer.Files[0].Path == StoredPath(timer.Name)
            ? applied.First(unit => unit.Timer == timer.Name).Zone
            : UnitTimer.LocalZone(context.Environment);

    static string StoredPath(UnitName name) => $"{name} (as applied)";

    static List<(Unit Service, Unit? Timer)> Pair(IReadOnlyList<SourceFile> files, AppliedUnit[] applied, ConvertContext context)
    {
        var loader = new UnitLoader(context);
        var units = loader.Load(files);
        var services = units.Where(unit => unit.Name.Type == UnitName.Service).ToDictionary(unit => unit.Name);
        var timers = new Dictionary<UnitName, Unit>();
        foreach (var timer in units.Where(unit => unit.Name.Type == UnitName.Timer))
        {
            if (UnitTimer.ServiceOf(timer) is not { } name) continue;
            var service = services.GetValueOrDefault(name) ?? loader.LoadBeside(timer, name)
                ?? Stored(name, Array.Find(applied, unit => unit.Service == name)?.ServiceText);
            if (service is null) timer.Error(timer.Last("Unit"), $"starts {name}, which is neither applied nor beside it: add it with -f");
            else if (Array.Find(applied, unit => unit.Timer == timer.Name && unit.Service != name) is { } former)
                timer.Error(timer.Last("Unit"), $"starts {former.Service} so far: run 'gossip units destroy {timer.Name}' first");
            else if (timers.TryAdd(name, timer)) services[name] = service;
            else timer.Error(null, $"starts {name}, as {timers[name].Name} does: put all times in one timer");
        }
        return [.. services.Values.OrderBy(service => service.Name.ToString(), StringComparer.Ordinal).Select(service => (service,
            timers.GetValueOrDefault(service.Name)
                ?? (Array.Find(applied, unit => unit.Service == service.Name) is { Timer: { } name } earlier
                    ? Stored(name, earlier.TimerText)
                    : null)))];

        Unit? Stored(UnitName name, string? text) =>
            text is null ? null : new Unit(name, [new SourceFile(StoredPath(name), text)], context.Diagnostics, context.Budget);
    }

    static void CheckLinks(UnitWorkload workload, Dictionary<string, AppliedUnit> all)
    {
        var own = workload.Record.Workload.Name;
        var visited = new HashSet<string>(StringComparer.Ordinal);
        foreach (var (kind, target, unit, entry) in workload.Links)
        {
            if (kind is UnitLinks.After or UnitLinks.BindsTo or UnitLinks.MachineOf && Awaits(target.ObjectName, own, all, visited))
                unit.Error(entry, $"makes a cycle: {target} in turn waits for {workload.Record.Service}, so neither could start");
            if (kind == UnitLinks.MachineOf && all.GetValueOrDefault(target.ObjectName)?.Workload.Kind is "Job" or "CronJob")
                unit.Warn(entry, $"names {target}, which has a machine only while it runs: give that RemainAfterExit=yes");
            if (kind == UnitLinks.Replaces && workload.Links.Exists(other => other.Kind == UnitLinks.MachineOf && other.Target == target))
                unit.Error(entry, $"pushes {target} away, which MachineOf= follows: remove one of them");
        }
    }

    static bool Awaits(string from, string wanted, Dictionary<string, AppliedUnit> all, HashSet<string> visited)
    {
        for (var open = new Stack<string>([from]); open.TryPop(out var name);)
        {
            if (name == wanted) return true;
            if (!visited.Add(name)) continue;
            foreach (var next in all.GetValueOrDefault(name)?.Awaited ?? []) open.Push(next);
        }
        return false;
    }
}
