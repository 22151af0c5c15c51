namespace ActorCluster.Tests.Upgrades;

/// <summary>
/// Tests the promise that a release's flags and environment variables keep working. The build protects a release's public API through each project's
/// PublicAPI.Shipped.txt.
/// </summary>
public class OldProgramsTests
{
    [Theory]
    [InlineData("0.1.0")]
    [InlineData("0.2.0")]
    [InlineData("0.3.0")]
    [InlineData("0.4.0")]
    [InlineData("0.5.0")]
    [InlineData("0.6.0")]
    public void Every_flag_and_variable_that_a_release_offered_is_still_there(string release)
    {
        var now = ActorClusterSettings.All.Select(s => $"{s.Field} {s.Option} {s.Variable}");
        Assert.Empty(File.ReadLines(Path.Combine(AppContext.BaseDirectory, "Upgrades", "Data", release + ".settings.txt")).Except(now));
    }
}
