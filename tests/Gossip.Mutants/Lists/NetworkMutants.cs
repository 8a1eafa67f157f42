namespace Gossip.Mutants.Lists;

/// <summary>Addresses, and who is behind them.</summary>
internal static class NetworkMutants
{
    public static readonly Mutant[] List =
    [
        new("of two claims the younger counts", "Network/ClaimBook.HolderOf", "claimants.Min.Name", "claimants.Max.Name"),
        new("who lost its address to an older service keeps it", "Network/ServiceBook.Missing",
            "!(AddressOf(spec) is { } has && MayKeep(has, name))", "AddressOf(spec) is null", "ServiceTests"),
        new("pods that are not ready take calls", "Network/ServiceEndpoint.Of",
            "spec.ShowsUnready || isServing && !isTerminating", "!isTerminating", "ServiceTests"),
        new("a plan remembers what a service was", "Network/NetworkPlanner.Changed",
            "ObjectKinds.RoleOf(name) == KindRole.Service",
            "before is null && ObjectKinds.RoleOf(name) == KindRole.Service", "ServiceTests"),
        new("who lost its range keeps it", "Network/RangeBook.Of", "claims.IsFreeFor(range, NameOf(node))", "true", "ServiceTests"),
    ];
}
