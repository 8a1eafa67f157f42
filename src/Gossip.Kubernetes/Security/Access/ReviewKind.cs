using Gossip.Kubernetes.Kinds;
using Gossip.Kubernetes.Kinds.Showing;

namespace Gossip.Kubernetes.Security.Access;

/// <summary>The kinds of <see cref="AccessReviews"/>, for discovery: <c>kubectl create -f</c> and dynamic clients look them up.</summary>
sealed class ReviewKind : ServedKind
{
    public static IReadOnlyList<ServedKind> All { get; } =
    [
        Of(AccessReviews.Authentication, "SelfSubjectReview"),
        Of(AccessReviews.Authentication, "TokenReview"),
        Of(AccessReviews.Authorization, "LocalSubjectAccessReview", namespaced: true),
        Of(AccessReviews.Authorization, "SelfSubjectAccessReview"),
        Of(AccessReviews.Authorization, "SelfSubjectRulesReview"),
        Of(AccessReviews.Authorization, "SubjectAccessReview"),
    ];

    public override IReadOnlyList<string> Verbs => ["create"];

    public override IReadOnlyList<Column> Columns => [];

    static ReviewKind Of(string group, string kind, bool namespaced = false) => new()
    {
        Kind = kind,
        Singular = kind.ToLowerInvariant(),
        Plural = $"{kind.ToLowerInvariant()}s",
        Group = group,
        Namespaced = namespaced,
        Model = typeof(object),
    };
}
