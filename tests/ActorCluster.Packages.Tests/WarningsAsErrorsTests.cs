using ActorCluster.Testing.Commands;

namespace ActorCluster.Packages.Tests;

[Collection(InstallationCollection.Name)]
public class WarningsAsErrorsTests(Installation installed)
{
    const string Source = """
        public interface ITill : ActorCluster.IGrain { Task Put(Bill bill); }
        public class Bill { int? _total; public int Net { get; set; } public int Total => _total ??= Net * 2; }
        """;

    [Theory]
    [InlineData("-p:TreatWarningsAsErrors=true", "warning")]
    [InlineData("-warnaserror", "warning")]
    [InlineData("-p:TreatWarningsAsErrors=true;ActorClusterStrictWarnings=true", "error")]
    [InlineData("-p:WarningsAsErrors=ACTOR012", "error")]
    public async Task A_new_warning_fails_only_a_build_that_opts_in(string option, string severity)
    {
        var folder = installed.Folder("Strict");
        await File.WriteAllTextAsync(Path.Combine(folder, "Strict.csproj"), $"""
            <Project Sdk="Microsoft.NET.Sdk">
              <PropertyGroup><TargetFramework>net10.0</TargetFramework><ImplicitUsings>enable</ImplicitUsings></PropertyGroup>
              <ItemGroup><PackageReference Include="ActorCluster.Server" Version="{Build.Version}" /></ItemGroup>
            </Project>
            """);
        await File.WriteAllTextAsync(Path.Combine(folder, "ITill.cs"), Source);

        var (code, output) = await Command.TryAsync(folder, "dotnet", "build", option);

        Assert.Contains($"{severity} ACTOR012", output, StringComparison.Ordinal);
        Assert.True(code == (severity == "error" ? 1 : 0), output);
    }
}
