namespace ActorCluster.Tests.Upgrades;

/// <summary>
/// Tests the promise that a release's flags and environment variables keep working. The build protects a release's public API through each project's
/// PublicAPI.Shipped.txt.
/// </summary>
public class OldProgramsTests
{
    [Theory]
    [InlineData("1ddc787")]
    [InlineData("982f35f")]
    [InlineData("ca740df6")]
    [InlineData("a9154996")]
    [InlineData("a1344b6e")]
    [InlineData("c7c562a8")]
    public void Every_flag_and_variable_that_a_release_offered_is_still_there(string release)
    {
        var now = ActorClusterSettings.All.Select(s => $"{s.Field} {s.Option} {s.Variable}");
        Assert.Empty(File.ReadLines(Path.Combine(AppContext.BaseDirectory, "Upgrades", "Data", release + ".settings.txt")).Except(now));
    }
}
