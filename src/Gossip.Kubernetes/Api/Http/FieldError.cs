using System.Text.Json.Nodes;
using Gossip.Kubernetes.Cel.Libraries;
using Gossip.Kubernetes.Kinds;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Kubernetes.Api.Http;

/// <summary>A cause of a 422 in Kubernetes' own words, which operators match on.</summary>
sealed record FieldError(string Field, FaultReason Reason, string Message)
{
    public static FieldError Invalid(string field, string value, string detail) =>
        new(field, FaultReason.Invalid, $"Invalid value: {Quote(value)}: {detail}");

    public static FieldError Required(string field, string detail = "") =>
        new(field, FaultReason.Missing, detail.Length == 0 ? "Required value" : $"Required value: {detail}");

    public static FieldError Forbidden(string field, string detail) => new(field, FaultReason.Forbidden, $"Forbidden: {detail}");

    public static FieldError Duplicate(string field, string value) => new(field, FaultReason.Duplicate, $"Duplicate value: {Quote(value)}");

    /// <summary>An error if the value is present and none of those that are supported.</summary>
    public static IEnumerable<FieldError> OneOf(string field, JsonNode? value, params string[] supported) =>
        value is null || supported.Contains(value.AsText()) ? [] :
        [
            new(field, FaultReason.Unsupported,
                $"Unsupported value: {Quote(value.AsText())}: supported values: {string.Join(", ", supported.Select(Quote))}"),
        ];

    public static RequestRejected Reject(ServedKind kind, string name, IReadOnlyList<FieldError> errors)
    {
        var answer = Statuses.Invalid(
            kind, name, [.. errors.Select(one => new ManifestFault("", 1, default, "", one.Field, one.Reason, one.Message))]);
        var all = errors is [var only] ? $"{only}" : $"[{string.Join(", ", errors.Distinct())}]";
        answer.Body["message"] = $"{kind.Kind}.{kind.Group} \"{name}\" is invalid: {all}";
        return new(answer);
    }

    public override string ToString() => $"{Field}: {Message}";

    static string Quote(string value) => Strings.Quote(Names.Shorten(value, Findings.MaxLength));
}
