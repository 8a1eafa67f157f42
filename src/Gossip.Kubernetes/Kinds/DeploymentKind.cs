using System.Text.Json.Nodes;
using Gossip.Core.View;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Kubernetes.Manifests;
using k8s.Models;
using RolloutRules = Gossip.Core.Tables.Rollouts.RolloutRules;

namespace Gossip.Kubernetes.Kinds;

/// <summary>Deployments: each with its pods counted, and how its rollout gets on.</summary>
sealed class DeploymentKind : WorkloadKind
{
    public static readonly DeploymentKind Instance = new()
    {
        Kind = "Deployment",
        Plural = "deployments",
        Singular = "deployment",
        ShortName = "deploy",
        Group = "apps",
        Model = typeof(V1Deployment),
    };

    public override IReadOnlyList<Column> Columns { get; } =
    [
        Column.OfName,
        new("Ready", (shown, _) => ReadyOf(shown)),
        new("Up-to-date", (shown, _) => StatusOf(shown, "updatedReplicas"), Type: "integer", Format: "int32"),
        new("Available", (shown, _) => StatusOf(shown, "availableReplicas"), Type: "integer", Format: "int32"),
        Column.OfAge,
        .. WideColumns,
    ];

    protected override bool IsRolledOut => true;

    protected override string[] OwnConditions => ["Available", "Progressing", .. base.OwnConditions];

    protected override JsonObject Show(ObjectView held, ClusterIndex cluster)
    {
        var root = base.Show(held, cluster);
        var metadata = (JsonObject)root["metadata"]!;
        if (metadata["annotations"] is not JsonObject annotations) metadata["annotations"] = annotations = [];
        annotations[Revisions.Annotation] = Revisions.Shown(held, Revisions.NumberOf(held));
        return root;
    }

    /// <summary>Kubernetes' controller raises the revision after the response. Terraform fails if it has changed in it.</summary>
    public override void AsUpdated(JsonObject shown, JsonObject before)
    {
        if (shown.Below("metadata", "annotations") is JsonObject annotations)
            annotations[Revisions.Annotation] = before.Below("metadata", "annotations", Revisions.Annotation)?.DeepClone();
    }

    /// <summary>The number of its revision is said by this server; and a template that was read and is put back is the same one.</summary>
    public override bool TakeOutShown(JsonObject root, ClusterIndex cluster)
    {
        var isChanged = false;
        var metadata = root["metadata"];
        if (metadata?["annotations"] is JsonObject annotations && annotations.Remove(Revisions.Annotation))
        {
            isChanged = true;
            if (annotations.Count == 0) ((JsonObject)metadata).Remove("annotations");
        }
        return isChanged | Revisions.RestoreKnown(root, this, cluster);
    }

    public override JsonObject OwnerOf(PodView pod) => ReplicaSetKind.Instance.RevisionOf(pod);

    protected override void Complete(JsonObject status, ObjectView held, Replicas replicas, int wanted, ClusterIndex cluster)
    {
        var hash = cluster.TemplateHash(held.Uid);
        var available = (int)Cells.Number(status["availableReplicas"]);
        var updated = replicas.CountOf(hash);
        status["updatedReplicas"] = updated;
        var desired = replicas.Count + ForbiddenOf(held, cluster).Count(pod => !pod.Deleting);
        if (desired > available) status["unavailableReplicas"] = desired - available;
        var isAvailable = held.IsAsleep || available >= BoundsOf(held, wanted).MinAvailable;
        // A rollout that is complete stays so when the Deployment is scaled, or loses a pod.
        var isDone = held.Rollout is { IsWhole: true } whole && whole.Target == hash && replicas.Count == updated
            || updated == wanted && replicas.Count == updated && available >= wanted;
        status["conditions"] = new JsonArray(
            Condition("Available", isAvailable, isAvailable ? "MinimumReplicasAvailable" : "MinimumReplicasUnavailable",
                held.IsAsleep ? SleepStatus.AsleepMessage : $"{available} of {wanted} pods are available", held),
            Progress(held, hash, isDone, held.IsAsleep ? SleepStatus.AsleepMessage : $"{updated} of {wanted} pods are up to date"));
        AddReplicaFailure(status, ForbiddenOf(held, cluster));
    }

    /// <summary>How many pods its strategy allows, and needs.</summary>
    public static (int Max, int MinAvailable) BoundsOf(ObjectView deployment, int replicas) =>
        RolloutRules.Read(path => deployment[path] ?? default) is { IsRecreate: false } rules
            ? rules.BoundsOf(replicas)
            : (replicas, replicas);

    /// <summary>In Kubernetes' words, for <c>kubectl rollout status</c> looks for some of them.</summary>
    static JsonObject Progress(ObjectView held, ulong? template, bool isDone, string message)
    {
        var rollout = held.Rollout;
        if (rollout is { Failed: not 0 } && rollout.Failed == template)
            return Condition("Progressing", false, "ProgressDeadlineExceeded", $"the rollout is not progressing: {rollout.Failure}", held);
        if (held["spec.paused"]?.Span.SequenceEqual("true"u8) == true)
            return Condition("Progressing", null, "DeploymentPaused", "the rollout is paused", held);
        if (rollout is { Failed: not 0 })
            message = $"{message}; template {Revisions.HashOf(rollout.Failed)} failed and was rolled back: {rollout.Failure}";
        return Condition("Progressing", true, isDone ? "NewReplicaSetAvailable" : "ReplicaSetUpdated", message, held);
    }

    /// <param name="holds">Null for unknown.</param>
    static JsonObject Condition(string type, bool? holds, string reason, string message, ObjectView held) => new()
    {
        ["type"] = type,
        ["status"] = holds switch { true => "True", false => "False", null => "Unknown" },
        ["reason"] = reason,
        ["message"] = message,
        ["lastUpdateTime"] = ShownTime.Of(held.CreatedAt.UnixMilliseconds),
        ["lastTransitionTime"] = ShownTime.Of(held.CreatedAt.UnixMilliseconds),
    };
}
