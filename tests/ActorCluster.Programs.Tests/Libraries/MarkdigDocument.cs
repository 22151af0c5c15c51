using Markdig;
using Markdig.Syntax;

namespace Programs.Libraries;

public interface IWikiPage : IGrain
{
    Task<int> Append(string[] paragraphs);
}

public sealed class WikiPageState
{
    public List<string> Paragraphs { get; set; } = [];
}

public sealed class WikiPageGrain : Grain<WikiPageState>, IWikiPage
{
    readonly MarkdownPipeline _pipeline = new MarkdownPipelineBuilder().UsePipeTables().Build();
    MarkdownDocument? _document;

    public Task<int> Append(string[] paragraphs)
    {
        State.Paragraphs.AddRange(paragraphs);
        _document = Markdown.Parse(string.Join("\n\n", State.Paragraphs), _pipeline);
        return Task.FromResult(_document.OfType<HeadingBlock>().Count());
    }
}

sealed class MarkdigDocument : CorrectProgram
{
    public override async Task RunAsync(Run run)
    {
        var page = run.Grain<IWikiPage>();
        if (!run.IsRestarted) await page.Append([.. run.Items.Select(i => $"Paragraph *{i}*")]);
        foreach (var n in run.CallNumbers) Assert.Equal(n, await page.Append([$"# Chapter {n}"]));
    }
}
