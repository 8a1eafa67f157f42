namespace Gossip.Formats.Units;

/// <summary>Finds the units that files stand for: their names, the instances of templates, and their drop-ins.</summary>
sealed class UnitLoader(ConvertContext context)
{
    public const int MaxUnits = 1_000, MaxDropIns = 64;

    public List<Unit> Load(IReadOnlyList<SourceFile> files)
    {
        var named = files.Select(file => (File: file, Name: NameOf(file))).Where(each => each.Name is not null).ToArray();
        if (context.Options.Instances.Count > 0 && !named.Any(each => each.Name!.IsTemplate))
            context.Diagnostics.Warn("--instance", default, "", "has no effect without a template such as web@.service");
        var units = new Dictionary<UnitName, Unit>();
        // An instance's own file takes the place of its template.
        foreach (var (file, name) in named.OrderBy(each => each.Name!.IsTemplate))
        {
            var isUsed = named.Any(other => other.Name!.Prefix == name!.Prefix && other.Name.Instance is { Length: > 0 });
            foreach (var each in name!.IsTemplate ? InstancesOf(file, name, isUsed) : [name])
            {
                if (units.Count == MaxUnits) Error(file, $"makes more than {MaxUnits} units: apply them in parts");
                else if (!units.TryGetValue(each, out var first)) units.Add(each, Read(each, file));
                else if (!name.IsTemplate && first.Files[0].Text != file.Text)
                    Error(file, $"is {each}, as is {first.Files[0].Path}: name one");
            }
        }
        return [.. units.Values];
    }

    /// <summary>The unit of this name in another unit's directory. Null if neither it nor its template is there.</summary>
    public Unit? LoadBeside(Unit other, UnitName name) => other.Files[0].Path != SourceFile.StandardInput
        && (context.ReadText(Beside(other.Files[0], $"{name}")) ?? context.ReadText(Beside(other.Files[0], $"{name.Template}"))) is { } file
            ? Read(name, file)
            : null;

    UnitName? NameOf(SourceFile file)
    {
        var name = UnitName.Parse(file.Name);
        if (name is null && context.Options.Name is { } given)
        {
            var isTimer = UnitSyntax.Read(file, new Diagnostics()).Exists(entry => entry.Section == "Timer");
            name = UnitName.Parse(given) ?? UnitName.Parse($"{given}.{(isTimer ? UnitName.Timer : UnitName.Service)}");
        }
        if (name is { Type: UnitName.Service or UnitName.Timer }) return name;
        Error(file, name is null
            ? $"needs a unit's name, as its file name or with --name: {UnitName.Rule}"
            : $"is a .{name.Type} unit, which only a machine's own systemd can run: apply .service and .timer files");
        return null;
    }

    IEnumerable<UnitName> InstancesOf(SourceFile file, UnitName template, bool isUsed)
    {
        var instances = context.Options.Instances;
        if (instances.Count == 0 && isUsed) yield break;
        if (instances.Count == 0 && new Unit(template, [file], new Diagnostics(), context.Budget).Last("DefaultInstance") is { } entry)
            instances = [entry.Value];
        if (instances.Count == 0)
            Error(file, $"is a template: name an instance, with --instance 1 or as {template with { Instance = "1" }}");
        foreach (var instance in instances)
        {
            if (UnitName.Parse($"{template with { Instance = instance }}") is { IsTemplate: false } name) yield return name;
            else Error(file, $"cannot have the instance '{instance}': use letters, digits and : _ . \\ - @");
        }
    }

    Unit Read(UnitName name, SourceFile file) => new(name, [file, .. DropIns(name, file)], context.Diagnostics, context.Budget);

    /// <summary>In the order of their file names. Of two with one name, the one in the more specific directory counts.</summary>
    List<SourceFile> DropIns(UnitName name, SourceFile file)
    {
        if (file.Path == SourceFile.StandardInput) return [];
        var families = Enumerable.Range(1, name.Prefix.Length).Reverse().Where(end => name.Prefix[end - 1] == '-');
        string[] owners = [$"{name}", $"{name.Template}", .. families.Select(end => $"{name.Prefix[..end]}.{name.Type}"), name.Type];
        try
        {
            var paths = owners.Distinct().SelectMany(owner => context.Files.List(Beside(file, $"{owner}.d")) ?? [])
                .Where(path => path.EndsWith(".conf", StringComparison.Ordinal))
                .DistinctBy(Path.GetFileName).OrderBy(Path.GetFileName, StringComparer.Ordinal).ToArray();
            if (paths.Length <= MaxDropIns) return [.. paths.Select(context.ReadText).OfType<SourceFile>()];
            Error(file, $"has more than {MaxDropIns} drop-ins: merge them");
        }
        catch (IOException failed)
        {
            Error(file, $"has drop-ins that cannot be read: {failed.Message}");
        }
        return [];
    }

    static string Beside(SourceFile file, string name) => Path.Combine(Path.GetDirectoryName(file.Path) ?? "", name);

    void Error(SourceFile file, string message) => context.Diagnostics.Error(file.Path, new(1, 1), "", message);
}
