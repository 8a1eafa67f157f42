using System.Text.Json.Nodes;
using Gossip.Core.Survival;
using Gossip.Core.View;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Kubernetes.Kinds.Showing;

/// <summary>The conditions in which a claim shows its <see cref="ClaimReport"/>, and the table cells that are made of them.</summary>
static class ClaimConditions
{
    const string NearlyFull = "NearlyFull", Survives = "SurvivesNodeLoss", Faulty = "Faulty", Resizing = "FileSystemResizePending";
    const string Restoring = "Restoring";

    public static IEnumerable<JsonObject> Of(ObjectView claim, ClaimReport report, ClusterIndex cluster)
    {
        if (report.Find(VolumeTrouble.ResizePending) is { } small) yield return Condition(Resizing, true, "NotGrown", small.Message);
        if (report.Find(VolumeTrouble.NearlyFull) is { } full) yield return Condition(NearlyFull, true, NearlyFull, full.Message);
        else if (report.Usage is { } usage) yield return Condition(NearlyFull, false, "HasSpace", ClaimReport.Fullness(usage));
        if (report.Find(VolumeTrouble.Faulty) is { } fault) yield return Condition(Faulty, true, "ReportedByOwner", fault.Message);
        if (report.Find(VolumeTrouble.Restoring) is { } restore) yield return Condition(Restoring, true, "Unfinished", restore.Message);
        if (cluster.Survival.OfClaim(claim) is not { } risks) yield break;
        yield return risks is [var first, ..]
            ? Condition(Survives, false, first.Reason.ToString(), string.Join("; ", risks.Select(Sentence)))
            : Condition(Survives, true, "AnyNode", "its pods would go on, or start again with their data, after the loss of any one node");
    }

    /// <summary>The phase stays <c>Bound</c>, as clients expect. Like a node's status, the cell adds what is wrong.</summary>
    public static string Troubles(JsonObject claim) => string.Concat(
        (from condition in All(claim)
         let word = (condition["type"].AsText(), condition["status"].AsText(), condition["reason"].AsText()) switch
         {
             ("Usable", "False", "NodeLost") => "NodeDown",
             ("Replicated", "False", _) => "Degraded",
             (Resizing, "True", _) => "ResizePending",
             (NearlyFull or Faulty or Restoring, "True", _) => condition["type"].AsText(),
             _ => null,
         }
         where word is not null
         select $",{word}").Distinct());

    public static string Used(JsonObject claim) =>
        Find(claim, NearlyFull).Below("message").AsText() is { Length: > 0 } message ? message.Split(' ')[0] : "<unknown>";

    public static string Survival(JsonObject claim) => Find(claim, Survives) is not { } condition ? "<unknown>"
        : condition["status"].AsText() == "True" ? "yes" : $"no ({condition["reason"].AsText()})";

    static string Sentence(LossRisk risk) => $"not of {risk.Node}: {risk.Message}";

    static IEnumerable<JsonObject> All(JsonObject claim) => (claim.Below("status", "conditions") as JsonArray ?? []).OfType<JsonObject>();

    static JsonObject? Find(JsonObject claim, string type) => All(claim).FirstOrDefault(condition => condition["type"].AsText() == type);

    static JsonObject Condition(string type, bool isTrue, string reason, string message) => new()
    {
        ["type"] = type,
        ["status"] = isTrue ? "True" : "False",
        ["reason"] = reason,
        ["message"] = message,
    };
}
