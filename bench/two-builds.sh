# Builds one program against two builds of the packages. The script that sources this defines fail and rounds.
root=$(cd "$(dirname "$0")/.." && pwd)
cache=${NUGET_PACKAGES:-$HOME/.nuget/packages}
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
declare -A version

quietly() { dotnet "$@" --nologo -v quiet -c Release -p:RunAnalyzers=false >"$work/build.log" 2>&1 || fail "$(cat "$work/build.log")"; }

pack() { # COMMIT DIRECTORY
  git -C "$root" cat-file -e "$1^{commit}" 2>/dev/null || fail "$1 is neither a directory nor a commit" 2
  mkdir "$2"
  git -C "$root" archive "$1" -- . ':!tests' ':!bench' | tar -x -C "$2"
  cp "$root/global.json" "$2"
  for project in Gossip.Core Gossip.Node; do quietly pack "$2/src/$project" -o "$2"; done
}

build() { # SIDE PACKAGES_OR_COMMIT PROGRAM
  local app=$work/$1 feed=$work/$1-source packages
  if [ -d "$2" ]; then feed=$(realpath "$2"); else pack "$2" "$feed"; fi
  packages=("$feed"/Gossip.[0-9]*.nupkg)
  [[ ${#packages[@]} = 1 && -f ${packages[0]} ]] || fail "$2 must have exactly one version of the package Gossip" 2
  version[$1]=$(basename "${packages[0]}" .nupkg | cut -d. -f2-)
  mkdir "$app"
  cat >"$app/nuget.config" <<END
<configuration>
  <packageSources><clear /><add key="feed" value="$feed" /><add key="cache" value="$cache" /></packageSources>
  <packageSourceMapping>
    <packageSource key="feed"><package pattern="Gossip*" /></packageSource>
    <packageSource key="cache"><package pattern="*" /></packageSource>
  </packageSourceMapping>
</configuration>
END
  cat >"$app/App.csproj" <<END
<Project Sdk="Microsoft.NET.Sdk.Web">
  <PropertyGroup>
    <TargetFramework>net11.0</TargetFramework>
    <ImplicitUsings>enable</ImplicitUsings>
    <InvariantGlobalization>true</InvariantGlobalization>
    <ServerGarbageCollection>false</ServerGarbageCollection>
  </PropertyGroup>
  <ItemGroup><PackageReference Include="Gossip" Version="[${version[$1]}]" /></ItemGroup>
</Project>
END
  cp "$3" "$app/Program.cs"
  # A cache of its own, because the machine's may have another build of the same version.
  quietly build "$app" -o "$app/out" -p:RestorePackagesPath="$app/.packages"
}

median() { cut -d' ' -f"$2" "$work/$1.samples" | sort -n | sed -n "$(((rounds + 1) / 2))p"; } # SIDE COLUMN
