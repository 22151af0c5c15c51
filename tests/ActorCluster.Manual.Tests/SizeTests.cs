namespace ActorCluster.Manual.Tests;

/// <summary>Keeps the manual short enough to read.</summary>
public class SizeTests
{
    const int MaxWords = 75_000;

    /// <summary>Counts all pages in docs as <c>wc -w</c> does, including code, tables and generated pages.</summary>
    [Fact]
    public void The_manual_stays_within_its_size()
    {
        var words = Repository.Documents.Where(page => page.StartsWith("docs/", StringComparison.Ordinal))
            .Sum(page => Repository.Read(page).Split([' ', '\t', '\n'], StringSplitOptions.RemoveEmptyEntries).Length);
        Assert.True(
            words is > 0 and <= MaxWords,
            $"The pages in docs have {words} words; expected 1 to {MaxWords}. Remove text that repeats another page, a summary or an error message.");
    }
}
