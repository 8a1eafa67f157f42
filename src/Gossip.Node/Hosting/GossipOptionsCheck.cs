using System.Text;
using Gossip.Core.Kinds;
using Gossip.Core.Membership;
using Gossip.Core.Templates;
using Gossip.Core.Wire;
using Gossip.Node.Transport;
using Microsoft.Extensions.Options;

namespace Gossip.Node;

/// <summary>Names every option that cannot be, with what would be right.</summary>
sealed class GossipOptionsCheck : IValidateOptions<GossipOptions>
{
    const int MostSeeds = 64;

    /// <inheritdoc/>
    public ValidateOptionsResult Validate(string? name, GossipOptions options)
    {
        var faults = Faults(options).ToList();
        return faults.Count == 0 ? ValidateOptionsResult.Success : ValidateOptionsResult.Fail(faults);
    }

    /// <summary>A cluster's first node has no seeds, and may still become a guest later.</summary>
    internal static bool WouldCreateCluster(GossipOptions options) => !options.HasSeeds
        && !(Directory.Exists(options.DataFolder) && Directory.EnumerateFiles(options.DataFolder).Any());

    static IEnumerable<string> GuestErrors(GossipOptions options)
    {
        if (options.Labels.ContainsKey(GuestRole.Label))
            yield return $"Labels: {GuestRole.Label} is reserved; set Guest, or pass --guest";
        if (!options.Guest) yield break;
        if (options.ExpectedHosts > 0)
            yield return "Guest: a guest never votes, so it cannot create the voter list; set ExpectedHosts to 0 on this host";
        else if (WouldCreateCluster(options))
            yield return "Guest: a guest cannot create a cluster; set Seeds or Discover";
    }

    static IEnumerable<string> LabelErrors(GossipOptions options)
    {
        if (options.Labels.Count > CardOverflow.MaxCount)
            yield return $"Labels: {options.Labels.Count}; the limit is {CardOverflow.MaxCount}. Add the rest with 'kubectl label node'";
        if (options.Taints.Count > CardOverflow.MaxCount)
            yield return $"Taints: {options.Taints.Count}; the limit is {CardOverflow.MaxCount}. Add the rest with 'kubectl taint node'";
        foreach (var (key, value) in options.Labels)
            if (!NameGrammar.IsLabelKey(key) || !NameGrammar.IsLabelValue(value))
                yield return $"Labels: '{key}={value}' is not a label, such as disk=ssd or example.com/disk=ssd";
        foreach (var taint in options.Taints)
            if (!NameGrammar.IsLabelKey(taint.Key) || !NameGrammar.IsLabelValue(taint.Value))
                yield return $"Taints: '{taint.Key}={taint.Value}' needs a key and a value that are valid for a label";
    }

    static IEnumerable<string> Faults(GossipOptions options)
    {
        foreach (var fault in options.ConfigurationFaults) yield return fault;
        if (options.Name is not null && !NameGrammar.IsDnsLabel(options.Name))
            yield return $"Name: '{options.Name}' is not a DNS label (a-z, 0-9 and '-', at most {Limits.Label}, no '-' at either end)";
        if (options.Cluster.Length == 0 || Encoding.UTF8.GetByteCount(options.Cluster) > 128)
            yield return "Cluster: needs 1 to 128 bytes";
        if (options.Keyring is null && OwnKey.Obstacle(options) is { } obstacle)
            yield return $"Keyring: required; create one with Keyring.Generate() or `gossip keygen`, and use it on every node. {obstacle}";
        if (options.Port is < 0 or > ushort.MaxValue)
            yield return $"Port: {options.Port} is not a port (0 to 65535)";
        if (options.HttpPort is < 1 or > ushort.MaxValue)
            yield return $"HttpPort: {options.HttpPort} is not a port (1 to 65535)";
        if (options.BindAddress is { } bind && !AddressReader.TryReadIp(bind, out _, out var noAddress))
            yield return $"BindAddress: {noAddress}";
        if (options.Advertise is { } advertise && !AddressReader.TryReadAdvertised(advertise, out _, out var unreachable))
            yield return $"Advertise: {unreachable}";
        if (options.RecoverVoters is { Length: > 0 } code && code.Split('-') is not [['v', _, ..], { Length: 8 }])
            yield return $"RecoverVoters: '{code}' is not a code such as v3-1a2b3c4d; copy it from the health check's message";
        if (options.DataFolder is { } folder && string.IsNullOrWhiteSpace(folder))
            yield return "DataFolder: is empty, as from an unset variable; name a directory, or remove the setting";
        if (options.ExpectedHosts < 0)
            yield return $"ExpectedHosts: {options.ExpectedHosts} must not be negative";
        if (options.Seeds.Count > MostSeeds)
            yield return $"Seeds: {options.Seeds.Count}; the limit is {MostSeeds}, and a few are enough";
        foreach (var seed in options.Seeds)
            if (!AddressReader.TryReadSeed(seed, out _, out var unreadable))
                yield return $"Seeds: {unreadable}";
        foreach (var error in LabelErrors(options).Concat(GuestErrors(options))) yield return error;
        if (!options.Resources.IsWhole)
            yield return $"Resources: must not be negative: {options.Resources}";
        if (options.Resources.Devices.Groups is { Length: > Devices.GroupsMost } groups)
            yield return $"Resources: devices of {groups.Length} kinds and models; at most {Devices.GroupsMost}";
        foreach (var group in options.Resources.Devices.Groups)
            if (!Devices.Kinds.Contains(group.Kind) || group.Model.Length is 0 or > Limits.Label || group.Free.Length > Devices.InGroupMost)
                yield return $"Resources: {group.Free.Length} devices {group.Kind} {group.Model}: "
                    + $"kinds are {string.Join(", ", Devices.Kinds)}, "
                    + $"a model has 1 to {Limits.Label} bytes, at most {Devices.InGroupMost} devices per model";
        foreach (var error in Singletons.Singleton.Errors(options.Singletons.Values)) yield return error;
        foreach (var schedule in options.Schedules.Values)
            if (schedule.Error() is { } error) yield return $"Schedules: '{schedule.Name}': {error}";
        foreach (var error in options.Queues.Errors(options.MaxConcurrentJobs)) yield return error;
        foreach (var fault in options.Scheduling.Faults()) yield return fault;
        foreach (var error in OptionalRuntimes.Errors(options).Concat(RangeOptions.Errors(options))) yield return error;
        if (options.LeaveWithin < TimeSpan.Zero || options.LeaveWithin > TimeSpan.FromDays(1))
            yield return $"LeaveWithin: {options.LeaveWithin} must be from 0 to one day";
        if (options.Deployment < 0)
            yield return $"Deployment: {options.Deployment} must not be negative";
        if (options.CompactAt < 64 * 1024)
            yield return $"CompactAt: {options.CompactAt}; at least 64 KiB";
        if (options.ApiUrl.Length > 0 && !Uri.TryCreate(options.ApiUrl, UriKind.Absolute, out _))
            yield return $"ApiUrl: '{options.ApiUrl}' is not an absolute URL";
        foreach (var error in Workloads.WorkloadCheck.Errors(options)) yield return error;
        foreach (var error in Pods.DeclaredKind.Errors(options)) yield return error;
        foreach (var error in Shards.ShardSet.Errors(options.ShardSets.Values)) yield return error;
        foreach (var workload in options.Workloads.Values)
        {
            if (!NameGrammar.IsDnsLabel(workload.Name)) yield return $"Workloads: '{workload.Name}' is not a DNS label";
            if (workload.Copies is < 0 or > WorkloadSpec.ReplicasMax)
                yield return $"Workloads: {workload.Name} has {workload.Copies} replicas; must be from 0 to {WorkloadSpec.ReplicasMax}";
            if (workload.Options.StopWithin < TimeSpan.Zero || workload.Options.StopWithin > TimeSpan.FromDays(1))
                yield return $"Workloads: {workload.Name}: StopWithin: {workload.Options.StopWithin} must be from 0 to one day";
            if (!Enum.IsDefined(workload.Options.RestartPolicy))
                yield return $"Workloads: {workload.Name}: RestartPolicy: unknown value {workload.Options.RestartPolicy}";
            if (workload.Options.Labels.TryGetValue("app", out var app) && app != workload.Name)
                yield return $"Workloads: {workload.Name}: Labels: app is reserved for the workload's name";
        }
    }
}
