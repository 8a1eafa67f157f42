using Xunit.v3;

namespace Gossip;

/// <summary>
/// Marks a test or class that needs more than the .NET SDK (root, a container engine, kubectl, Helm, a browser) or runs long.
/// <c>dotnet test</c> leaves it out, and <c>scripts/system-tests</c> runs it.
/// </summary>
[AttributeUsage(AttributeTargets.Assembly | AttributeTargets.Class | AttributeTargets.Method)]
sealed class SystemTestAttribute : Attribute, ITraitAttribute
{
    public IReadOnlyCollection<KeyValuePair<string, string>> GetTraits() => [new("Suite", "System")];
}
