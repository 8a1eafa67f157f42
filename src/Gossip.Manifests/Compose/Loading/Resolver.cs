using Gossip.Formats.Compose.Model;

namespace Gossip.Formats.Compose.Loading;

/// <summary>Finishes the merged files: applies the profiles, reads env files, adds what is implied, and checks references.</summary>
sealed class Resolver(Project project, Interpolator interpolator, ConvertContext context)
{
    const int MaxProfiles = 10_000;

    readonly Diagnostics diagnostics = context.Diagnostics;

    public Project Resolve()
    {
        var all = project.Services;
        if (all.Fields.Count > ComposeLimits.Services)
        {
            diagnostics.Error(all, $"has more than {ComposeLimits.Services} services: split the project");
            return project with { Root = project.Root.Without("services") };
        }
        var profiles = Profiles();
        var services = all.AsMap(all.Fields.Where(service => IsEnabled(service.Value, profiles))
            .Select(service => (service.Key, Complete(service.Value))));
        // Applying a project without services would remove everything that runs.
        if (services.Fields.Count == 0 && diagnostics.Errors.Count == 0)
            diagnostics.Error(all, all.Fields.Count == 0 ? "has no services: add one" : "has no enabled service: pass --profile");
        CheckDependencies(services);
        var root = project.Root.With("services", services).With("name", project.Root["name"].AsText(project.Name));
        foreach (var kind in (string[])["networks", "volumes", "secrets", "configs"]) root = root.With(kind, Used(kind, services));
        return project with { Root = root, Disabled = [.. all.Fields.Keys.Except(services.Fields.Keys)] };
    }

    HashSet<string> Profiles()
    {
        HashSet<string> profiles = context.Options.Profiles.Count > 0
            ? [.. context.Options.Profiles]
            : [.. project.Variables.GetValueOrDefault("COMPOSE_PROFILES", "").Split(',', MaxProfiles, StringSplitOptions.TrimEntries)];
        var known = project.Services.Fields.Values.SelectMany(service => service["profiles"].Texts);
        foreach (var unknown in profiles.Except([.. known, "*", ""]))
            diagnostics.Warn("--profile", default, "", $"no service has the profile '{unknown}'");
        return profiles;
    }

    static bool IsEnabled(Entry service, HashSet<string> profiles) =>
        service["profiles"].Items.Count == 0 || profiles.Contains("*") || service["profiles"].Texts.Any(profiles.Contains);

    Entry Complete(Entry service)
    {
        service = WithFiles(WithFiles(service, "env_file", "environment").Without("env_file"), "label_file", "labels");
        if (!service["network_mode"].IsSet && service["networks"].Fields.Count == 0)
            service = service.With("networks", service.AsMap([("default", service.AsText(null))]));
        else if (service["network_mode"].IsSet && service["networks"].Fields.Count > 0)
            diagnostics.Error(service["network_mode"], "cannot be combined with networks: remove one");
        foreach (var link in service["links"].Items)
        {
            var name = link.Text!.Split(':', 2)[0];
            if (service["depends_on"][name].IsSet) continue;
            var implied = link.AsMap(("condition", "service_started"), ("restart", "true"), ("required", "true"));
            service = service.With("depends_on", service["depends_on"].With(name, implied));
        }
        foreach (var from in service["volumes_from"].Items)
        {
            var name = from.Text!.Split(':')[0];
            if (name == "container" || service["depends_on"][name].IsSet) continue;
            var implied = from.AsMap(("condition", "service_started"), ("required", "true"));
            service = service.With("depends_on", service["depends_on"].With(name, implied));
        }
        return service;
    }

    /// <summary>Later files override earlier ones, and the service's own values override them all.</summary>
    Entry WithFiles(Entry service, string filesKey, string valuesKey)
    {
        if (!service[filesKey].IsSet) return service;
        var (own, values) = (service[valuesKey], new List<(string, Entry)>());
        var earlier = new Dictionary<string, string>(StringComparer.Ordinal);
        string? Find(string name) => project.Variables.GetValueOrDefault(name) ?? own[name].Text;
        foreach (var item in service[filesKey].Items)
        {
            var (path, isRaw) = (item["path"].Or(item), item["format"].IsSet);
            if ((item["required"].Text == "false" ? context.ReadText(path.Text!) : context.ReadRequired(path)) is not { } file) continue;
            foreach (var (name, value) in new EnvFile(file, interpolator, diagnostics, context.Budget).Read(Find, earlier, isRaw))
            {
                values.Add((name, value));
                earlier[name] = value.Text!;
            }
        }
        return service.With(valuesKey, own.AsMap(values.Concat(own.Fields.Select(field => (field.Key, field.Value)))));
    }

    void CheckDependencies(Entry services)
    {
        var isDone = new Dictionary<string, bool>(StringComparer.Ordinal);
        foreach (var name in services.Fields.Keys) Visit(name);

        void Visit(string name)
        {
            if (!isDone.TryAdd(name, false)) return;
            foreach (var (other, dependency) in services[name]["depends_on"].Fields)
            {
                if (!isDone.GetValueOrDefault(other, true)) diagnostics.Error(dependency, $"forms a cycle with '{other}': break it");
                else if (services.Fields.ContainsKey(other)) Visit(other);
                else if (dependency["required"].Text == "false") continue;
                else if (project.Services.Fields.ContainsKey(other))
                    diagnostics.Error(dependency, $"needs '{other}', whose profile is off: pass --profile, or set required: false");
                else diagnostics.Error(dependency, $"names '{other}', which is not a service: check the name");
            }
            isDone[name] = true;
        }
    }

    /// <summary>The resources that these services use, each with its full name.</summary>
    Entry Used(string kind, Entry services)
    {
        var (declared, used) = (project.Root[kind], new List<(string, Entry)>());
        foreach (var (name, use) in Uses(kind, services))
        {
            if (!declared.Fields.TryGetValue(name, out var resource) && (kind, name) is not ("networks", "default"))
            {
                diagnostics.Error(use, $"names '{name}', which is not declared: add it under the top-level key {kind}");
                continue;
            }
            resource ??= use.AsText(null);
            resource = resource.WithDefault("name", resource["external"].IsTrue ? name : $"{project.Name}_{name}");
            context.Budget.Spend(resource["name"].Size(), use);
            used.Add((name, resource));
        }
        // Builds checks these itself, and only for a service that is built.
        var inBuilds = services.Fields.Values.SelectMany(service => service["build"][kind].Items).Select(use => use["source"].Or(use).Text)
            .OfType<string>().ToArray();
        used.AddRange(declared.Fields.Keys.Intersect(inBuilds).Except(used.Select(each => each.Item1))
            .Select(key => (key, context.Budget.Spend(declared[key].WithDefault("name", $"{project.Name}_{key}")))).ToArray());
        var inAnyProfile = Uses(kind, project.Services).Concat(Uses(kind, services)).Select(use => use.Name);
        foreach (var unused in declared.Fields.Keys.Except(inAnyProfile.Concat(inBuilds)))
            diagnostics.Warn(declared[unused], "has no effect: no service uses it");
        return declared.AsMap(used);
    }

    static IEnumerable<(string Name, Entry At)> Uses(string kind, Entry services) => services.Fields.Values.SelectMany(service =>
        kind == "networks"
            ? service[kind].Fields.Select(network => (network.Key, network.Value))
            : service[kind].Items.Where(item => item["type"].Text is null or "volume" && item["source"].Text is { Length: > 0 })
                .Select(item => (item["source"].Text!, item)));
}
