using System.Text.Json.Nodes;
using Gossip.Formats.Applying;
using Gossip.Kubernetes.Api.Http;
using Gossip.Kubernetes.Kinds;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Kubernetes.Manifests;
using Gossip.Kubernetes.Webhooks;

namespace Gossip.Kubernetes.Api;

/// <summary>Rejects a write that newly asks for something which Gossip would not provide.</summary>
static class UnsupportedWrites
{
    /// <summary>Null if the write may go on.</summary>
    /// <param name="present">Null for a create.</param>
    public static ApiAnswer? Reject(
        Submission submission, JsonObject wanted, JsonObject? present, ClusterIndex cluster, Requester? requester)
    {
        var kind = submission.Kind;
        ManifestFault[] faults =
        [
            .. UnsupportedFields.Added(kind.TableKind, wanted, present)
                .Select(use => new ForbiddenChange(use.Field, FaultReason.Forbidden, use.Message))
                .Concat(kind.UnsupportedChanges(present, wanted, cluster))
                .Take(Findings.Max)
                .Select(change => new ManifestFault("", 1, default, "", change.Field, change.Reason, change.Message)),
        ];
        return faults.Length == 0 || MayRestore(requester, cluster) ? null : Statuses.Invalid(kind, submission.Name.Name, faults);
    }

    /// <summary>
    /// A backup may hold such fields. A policy may trust them, as in "root only with hostUsers: false", so not every user may skip this.
    /// </summary>
    static bool MayRestore(Requester? requester, ClusterIndex cluster) => requester is { IsRestoring: true }
        && (!AdmissionChain.HasValidation(cluster) || requester.May("delete", AdmissionPolicyKind.Binding, "", cluster));
}
