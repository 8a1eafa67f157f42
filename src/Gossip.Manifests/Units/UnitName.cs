using System.Text.RegularExpressions;
using Gossip.Core.Templates;

namespace Gossip.Formats.Units;

/// <summary>A unit's name: <c>web@1.service</c> has the prefix <c>web</c>, the instance <c>1</c> and the type <c>service</c>.</summary>
/// <param name="Instance">Null without an <c>@</c>, and empty for a template.</param>
sealed partial record UnitName(string Prefix, string? Instance, string Type)
{
    public const string Service = "service", Timer = "timer", Rule = "use letters, digits and : _ . \\ - @, and a type such as .service";

    /// <summary>Leaves room for the suffixes of Jobs and pods.</summary>
    const int MaxObjectName = 48, HashLength = 8;

    public bool IsTemplate => Instance is "";

    public string Stem => Instance is null ? Prefix : $"{Prefix}@{Instance}";

    public UnitName Template => Instance is null ? this : this with { Instance = "" };

    /// <summary>The name of its Kubernetes objects: <c>web-at-1</c>. A name that has to be changed further gets a hash.</summary>
    public string ObjectName
    {
        get
        {
            var plain = Instance is null ? Prefix : $"{Prefix}-at-{Instance}".TrimEnd(IsTemplate ? '-' : ' ');
            if (plain.Length <= MaxObjectName && NameGrammar.IsDnsLabel(plain)) return plain;
            var safe = string.Concat(plain.ToLowerInvariant().Select(c => char.IsAsciiLetterOrDigit(c) ? c : '-')
                .Take(MaxObjectName - HashLength - 1));
            return $"{safe.Trim('-')}-{ObjectMeta.HashOf(Stem)[..HashLength]}".TrimStart('-');
        }
    }

    /// <summary>Null if the name is not valid.</summary>
    public static UnitName? Parse(string name) => name.Length <= PodRelations.MaxNameLength && Form().Match(name) is { Success: true } found
        ? new(found.Groups[1].Value, found.Groups[2].Success ? found.Groups[2].Value : null, found.Groups[3].Value)
        : null;

    /// <summary>As systemctl and fleetctl do it, a name without a type is a service.</summary>
    public static UnitName? ParseLoosely(string name) => Parse(name) ?? Parse($"{name}.{Service}");

    public override string ToString() => $"{Stem}.{Type}";

    [GeneratedRegex(
        @"\A([\w:.\\-]+)(?:@([\w:.\\@-]*))?\.(service|timer|socket|mount|automount|swap|path|target|slice|scope|device)\z",
        RegexOptions.ECMAScript)]
    private static partial Regex Form();
}
