using System.Text.Json.Nodes;
using Gossip.Core.Floating;
using Gossip.Core.Network;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Requests;
using Gossip.Core.Tables;
using Gossip.Core.Templates;
using Gossip.Core.View;
using Gossip.Kubernetes.Api.Http;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Kubernetes.Manifests;
using Gossip.Kubernetes.Webhooks;
using Gossip.Node.Draining;

namespace Gossip.Kubernetes.Api;

/// <summary>
/// Performs POST of a policy/v1 Eviction, as kubectl drain sends it. Some pods keep their name when they move, so the name tells a
/// client nothing about when the old run is gone: the response comes when it is, or when its grace is over.
/// </summary>
static class Evictions
{
    static readonly TimeSpan Slack = TimeSpan.FromSeconds(5), WaitMost = TimeSpan.FromSeconds(60), Look = TimeSpan.FromMilliseconds(100);

    const string AddressMoves = "the floating address of this connection is moving to another node";

    public static async Task<ApiAnswer?> EvictAsync(ApiCall call)
    {
        var (path, node, ct) = (call.Path, call.Cluster, call.Gone);
        var (body, refused) = await Body.ReadAsync(call.Request);
        if (refused is not null) return refused;
        var set = ManifestReader.Read("request body", body.Span);
        if (!set.Faults.IsEmpty) return Statuses.Invalid(null, "", set.Faults);
        if (set.Manifests is not [{ Root: var root }]) return Statuses.BadRequest("the body must be one Eviction");
        if (root["kind"].AsText() is not ("Eviction" or "") || root["apiVersion"].AsText() is not ("policy/v1" or "policy/v1beta1" or ""))
            return Statuses.WrongKind(root["kind"].AsText(), root["apiVersion"].AsText(), "an Eviction", "policy/v1");
        if (root.Below("metadata", "name").AsText() is { Length: > 0 } named && named != path.Name)
            return Statuses.BadRequest($"name in URL does not match name in Eviction object: {named}");
        if (root["deleteOptions"] is not (null or JsonObject)) return Statuses.BadRequest("deleteOptions: must be an object");
        (var options, refused) = DeleteOptions.Read(root["deleteOptions"] as JsonObject ?? [], call.Query);
        if (options is null) return refused!;
        await SubresourceAdmission.CreateAsync(call, root, options.DryRun);
        var cluster = await node.LookAsync(ct);
        if (PodInstances.Find(path.Kind.Name(path.Namespace, path.Name), cluster) is not { } pod)
            return Statuses.NotFound(path.Kind, path.Name);
        if (await IsAddressAboutToMoveAsync(call, cluster))
        {
            call.Context.Response.Headers.Connection = "close";
            return Statuses.Disrupted($"Cannot evict pod yet: {AddressMoves}", AddressMoves);
        }
        if (pod.Deleting) return Done(); // As in Kubernetes, no budget holds back what is already terminating.
        if (pod.Phase is PodPhase.Succeeded or PodPhase.Failed) return await DeleteAsync(call, options);
        var warnings = options.Grace is null
            ? (string[])[]
            : ["evicted pods use their own terminationGracePeriodSeconds: the given grace period is ignored"];
        if (pod.Standing is { } placed && cluster.Node(placed.Node) is { Unschedulable: true } && VolumeTies.KeepOnNode(pod, cluster.View))
            warnings = [.. warnings, Kinds.NodeKind.CannotMove(pod)];
        var handover = root.Below("metadata", "annotations", AnnotationReader.Handover).AsText();
        var request = new EvictPod(path.Kind.Name(path.Namespace, path.Name), options.Uid, options.DryRun)
        {
            StartsFirst = handover == "start-first",
        };

        // Gossip's own clients name a handover, and do not wait for the Pod to go. So its app can still read how it has ended.
        var keepsRecord = handover.Length > 0 && PodOutcome.IsKept(pod.Template);
        return await node.AskAsync(request, ct) switch
        {
            Evicted { Run: { } run } when !options.DryRun && keepsRecord => await AwaitEndAsync(pod, run, node, ct),
            Evicted { Run: { } run } when !options.DryRun => await FinishAsync(call, options, pod, run) with { Warnings = warnings },
            Evicted => Done() with { Warnings = warnings },
            Refused { Because: RefusedBecause.Disrupted } forbidden =>
                Statuses.Disrupted("Cannot evict pod as it would violate the pod's disruption budget.", forbidden.Message),
            Refused { Because: RefusedBecause.Unavailable } late =>
                Statuses.Disrupted($"Cannot evict pod yet: {late.Message}", late.Message),
            Refused { Because: RefusedBecause.Invalid } several => Statuses.InternalError(several.Message),
            Refused { Because: RefusedBecause.Conflict } other => Statuses.Conflict(path.Kind, path.Name, other.Message),
            var reply => Statuses.From((Refused)reply, path.Kind, path.Name),
        };
    }

    /// <summary>The response comes when the pod has ended. By then the address would have taken the connection with it.</summary>
    static async Task<bool> IsAddressAboutToMoveAsync(ApiCall call, ClusterIndex cluster)
    {
        if (call.Context.Connection.LocalIpAddress is not { } local || FloatingPool.FirstOf(cluster.View) is null) return false;
        return await call.Cluster.AskAsync(new ListAddresses(), call.Gone) is AddressesListed listed
            && listed.Addresses.Any(one => one.IsAboutToMove && $"{one.Address}" == $"{local.MapToIPv4()}");
    }

    /// <summary>A bare Pod that must not repeat gets no next run, and kubectl would wait for ever for its uid to go.</summary>
    static async Task<ApiAnswer> FinishAsync(ApiCall call, DeleteOptions options, PodView pod, PodRun run)
    {
        var endsHere = pod.MustNotRepeat && pod.Owner == call.Path.Kind.Name(pod.Namespace, pod.Name);
        if (endsHere && await DeleteAsync(call, options with { Grace = null }) is { Code: not (201 or 404) } failure) return failure;
        return await AwaitEndAsync(pod, run, call.Cluster, call.Gone);
    }

    /// <summary>What has run to its end is not moved: as in Kubernetes, an eviction deletes it.</summary>
    static async Task<ApiAnswer> DeleteAsync(ApiCall call, DeleteOptions options)
    {
        var answer = await new Deleter(call.Cluster).DeleteAsync(call.Path, options, call.Gone);
        return answer.Code == 200 ? Done() : answer;
    }

    static async Task<ApiAnswer> AwaitEndAsync(PodView pod, PodRun run, ClusterAccess node, CancellationToken ct)
    {
        var clock = node.Clock;
        var most = pod.Template.TerminationGrace + Slack;
        var until = clock.GetTimestamp();
        while (clock.GetElapsedTime(until) < (most < WaitMost ? most : WaitMost))
        {
            var cluster = await node.LookAsync(ct);
            var runs = cluster.View.PodIndex.OfOwner(pod.OwnerUid).SelectMany(shown => shown.Admissions).Where(held => held.Run == run);
            if (!runs.Any(held => cluster.Node(held.Node) is { Member.IsLive: true })) break;
            await Task.Delay(Look, clock, ct);
        }
        return Done();
    }

    static ApiAnswer Done() =>
        new(201, new()
        {
            ["kind"] = "Status",
            ["apiVersion"] = "v1",
            ["metadata"] = new JsonObject(),
            ["status"] = "Success",
            ["code"] = 201,
        });
}
