namespace EdgeControlPlane.Tests;

public sealed class PopSelectorTests
{
    static readonly NodeInfo Node = new()
    {
        Id = "n1",
        Name = "edge-1",
        Region = "tokyo",
        Labels = new Dictionary<string, string> { ["tier"] = "small" },
    };

    [Theory]
    [InlineData(null, true)]
    [InlineData("", true)]
    [InlineData("region=='tokyo'", true)]
    [InlineData("region == 'tokyo' && tier != 'small'", false)]
    [InlineData("region=='osaka' || tier=='small'", true)]
    [InlineData("region=='osaka' && tier=='small' || id=='n1'", true)]
    [InlineData("region=='osaka' && (tier=='small' || id=='n1')", false)]
    [InlineData("!(name=='edge-1')", false)]
    [InlineData("gpu==''", true)]
    public void A_selector_matches_the_expected_nodes(string? selector, bool matches) =>
        Assert.Equal(matches, PopSelector.Parse(selector).Matches(Node));

    [Theory]
    [InlineData("region", "expected == or != at character 7")]
    [InlineData("region='tokyo'", "expected == or != at character 7")]
    [InlineData("region==tokyo", "expected a value in '…' at character 9")]
    [InlineData("region=='tokyo", "expected the closing '")]
    [InlineData("(region=='tokyo'", "expected ) at character 17")]
    [InlineData("region=='tokyo' tier=='small'", "expected &&, || or the end at character 17")]
    [InlineData("&& tier=='small'", "expected the name of a label at character 1")]
    public void An_invalid_selector_is_rejected_with_the_error_position(string selector, string why) =>
        Assert.StartsWith(why, Assert.Throws<FormatException>(() => PopSelector.Parse(selector)).Message, StringComparison.Ordinal);

    [Fact]
    public void Its_length_is_bounded() => Assert.Throws<FormatException>(() => PopSelector.Parse(new string('!', PopSelector.MaxLength + 1)));
}
