using System.Text.Json.Nodes;
using Gossip.Cli.Client;
using Gossip.Cli.Display;
using Gossip.Core.Backups;
using Gossip.Volumes.Backups;

namespace Gossip.Cli.Backups;

/// <summary>
/// Gives a restored cluster the old one's schedule and floating addresses, if it replaces that one. A trial restore must not add to the
/// backups of a cluster that still runs, age them out, or answer for its addresses.
/// </summary>
/// <param name="cluster">The id of the cluster that made the backup.</param>
sealed class ClusterTakeover(NodeClient node, BackupClient client, BackupIndex index, string cluster)
{
    const string Remedy = "If this cluster replaces the old one";

    readonly BackupSettings policy = new(index.Policy);

    /// <summary>Null while the user has not said.</summary>
    bool? takesOver;
    bool lacksAddresses, lacksSchedule;

    string Schedule => policy.Schedule is null ? "daily" : policy[BackupSchedule.Key];

    /// <summary>Call it before the restore, which may take hours.</summary>
    /// <param name="choice">yes, no, or null if the user has not said.</param>
    /// <param name="ownCluster">The id of this cluster.</param>
    public async Task DecideAsync(string? choice, string ownCluster, bool mayAsk, CancellationToken cancel)
    {
        lacksAddresses = index.Addresses.Count > 0 && (await AddressPool.ReadAsync(node, cancel)).Addresses.Count == 0;
        // The node adds the saved schedule only if it is for this repository.
        lacksSchedule = policy.Schedule is not null && client.Policy.Schedule is null && ownCluster != cluster;
        takesOver = choice is null ? null : choice == "yes";
        if (choice is not null || !mayAsk || !(lacksAddresses || lacksSchedule)) return;
        Output.Note("does this cluster replace the one that made the backup? Then it takes over:");
        if (lacksSchedule) Output.Detail($"the schedule '{Schedule}', whose retention removes that cluster's old backups");
        if (lacksAddresses) Output.Detail($"the floating addresses {string.Join(' ', index.Addresses)}");
        Output.Note("type 'yes', or 'no' if that cluster still runs:");
        takesOver = (await Task.Run(Console.ReadLine, cancel).WaitAsync(cancel))?.Trim().ToLowerInvariant() switch
        {
            "yes" or "y" => true,
            "no" or "n" => false,
            _ => throw new CliFailure("cancelled: nothing was changed", 2),
        };
    }

    /// <summary>Saves the repository in a cluster that has none. Call it last, so that no backup is made of half a restore.</summary>
    public async Task PerformAsync(Action<string> report, CancellationToken cancel)
    {
        var isSaved = await AdoptAsync(cancel);
        if (takesOver == true && lacksSchedule && (isSaved || await HasRepositoryAsync(cancel)))
        {
            var settings = new BackupSettings([new(BackupSchedule.Key, Schedule)]);
            var result = await client.CallAsync("schedule", new() { ["settings"] = settings.ToJson() }, cancel);
            foreach (var warning in result.Texts("warnings")) Output.Note($"warning: {warning}");
            report($"backups are scheduled at '{Schedule}'");
        }
        else if (isSaved)
            Output.Note($"warning: scheduled backups are off. {Remedy}, {(lacksSchedule ? "pass '--take-over yes', or " : "")}run: "
                + $"gossip backup --schedule {ShellWord.Quote(Schedule)}");
        else if (takesOver == true && lacksSchedule) Output.Note("warning: this cluster keeps its own repository and schedule");
        if (takesOver == true && lacksAddresses)
        {
            await AddressPool.ChangeAsync(node, "add", [.. index.Addresses], cancel);
            report($"floating addresses {string.Join(' ', index.Addresses)} restored");
        }
        WarnOfAddresses();
    }

    public void WarnOfAddresses()
    {
        if (lacksAddresses && takesOver != true)
            Output.Note($"warning: floating addresses are not restored. {Remedy} on its network, pass '--take-over yes', or run: "
                + $"gossip address add {string.Join(' ', index.Addresses.Select(ShellWord.Quote))}");
    }

    async Task<bool> AdoptAsync(CancellationToken cancel)
    {
        if (policy.Schedule is null && policy.Retention is null) return false;
        var request = new JsonObject
        {
            ["settings"] = client.Given.Over(policy).With(BackupSchedule.Key, "off").ToJson(),
            ["adopt"] = cluster,
            ["exclude"] = new JsonArray([.. index.Exclusions.Select(claim => (JsonNode)claim)]),
            ["ignoreExcludeLabel"] = index.IgnoresExcludeLabel,
            ["undecided"] = lacksSchedule && takesOver != false ? Schedule : "",
        };
        return (await client.CallAsync("schedule", request, cancel)).Flag("isSaved");
    }

    /// <summary>Whether an earlier restore has saved this repository.</summary>
    async Task<bool> HasRepositoryAsync(CancellationToken cancel)
    {
        var secret = await node.FindAsync($"api/v1/namespaces/kube-system/secrets/{BackupSchedule.Settings.Name}", cancel);
        return (string?)secret?["data"]?[BackupSettings.RepositoryKey]
            == Convert.ToBase64String(System.Text.Encoding.UTF8.GetBytes(client.Repository));
    }
}
