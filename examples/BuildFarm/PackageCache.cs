namespace BuildFarm;

/// <summary>The NuGet packages that this host has downloaded. A build is fastest where it finds its own.</summary>
public class PackageCache
{
    static readonly string Root = Environment.GetEnvironmentVariable("NUGET_PACKAGES")
        ?? Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".nuget", "packages");

    public virtual bool Has(string package) => Directory.Exists(Path.Combine(Root, package.ToLowerInvariant()));
}
