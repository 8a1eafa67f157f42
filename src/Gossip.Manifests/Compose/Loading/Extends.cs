using Gossip.Formats.Compose.Model;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Formats.Compose.Loading;

/// <summary>Merges each service with the one that it extends.</summary>
/// <param name="load">Reads the file that an entry names. Null after an error.</param>
sealed class Extends(Diagnostics diagnostics, ExpansionBudget budget, Func<Entry, Entry?> load)
{
    readonly Dictionary<string, Entry?> files = new(StringComparer.Ordinal);

    public Entry Resolve(Entry root) => root["services"].Fields.Count is 0 or > ComposeLimits.Services
        ? root
        : root.With("services", root["services"].Select((_, service) => Resolve(service, root, 0)));

    Entry Resolve(Entry service, Entry root, int depth)
    {
        if (service["extends"] is not { IsSet: true } extends) return service;
        var (own, name) = (service.Without("extends"), extends["service"].Text!);
        var home = root;
        if (extends["file"].Text is { } path && !files.TryGetValue(path, out home)) files[path] = home = load(extends["file"]);
        if (home is null) return own;
        if (depth == ComposeLimits.Depth) diagnostics.Error(extends, $"forms a cycle, or a chain of over {depth} services: break it");
        else if (!home["services"].Fields.TryGetValue(name, out var under))
            diagnostics.Error(extends, $"names the service '{name}', which {extends["file"].Text ?? "this file"} lacks: check the name");
        else
        {
            under = Resolve(under, home, depth + 1);
            budget.Spend(under.Size(), extends);
            var merged = Merger.Merge(Merger.WithoutResets(under), own with { Tag = "" }, "services", budget);
            return merged with { Origin = own.Origin, Tag = own.Tag };
        }
        return own;
    }
}
