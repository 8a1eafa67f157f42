using System.Text.Json.Nodes;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Cli.Client;

/// <summary>One object of a backup, as read from the file and not yet checked.</summary>
/// <param name="Number">Its position in the file, from 1.</param>
sealed record BackupItem(int Number, JsonObject Document)
{
    public string ApiVersion => Document["apiVersion"].AsText();
    public string Kind => Document["kind"].AsText();
    public string Name => Document.Below("metadata", "name").AsText();

    /// <summary>As the document states it; empty for none.</summary>
    public string Namespace => Document.Below("metadata", "namespace").AsText();

    /// <summary>What only one object of a cluster can have.</summary>
    public IEnumerable<string> ExclusiveClaims()
    {
        if (Kind == "PriorityClass" && Document["globalDefault"]?.ToJsonString() == "true") yield return "globalDefault";
        if (Kind != "Service") yield break;
        if (Document.Below("spec", "clusterIP").AsText() is not ("" or "None") and var address) yield return $"cluster IP {address}";
        var ports = (Document.Below("spec", "ports") as JsonArray ?? []).Select(port => port.Below("nodePort").AsInteger());
        foreach (var port in ports.Where(port => port > 0).Distinct()) yield return $"node port {port}";
    }

    public override string ToString() => string.Join('/', ((string[])[Kind, Namespace, Name]).Where(part => part.Length > 0));
}
