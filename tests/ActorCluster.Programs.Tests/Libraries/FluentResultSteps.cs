using FluentResults;

namespace Programs.Libraries;

[Workflow("screening")]
public sealed class Screening(Approvals approvals) : Workflow<int, string[]>
{
    public override async Task<string[]> RunAsync(WorkflowContext flow, int applicants)
    {
        var results = new List<Result<int>>();
        foreach (var applicant in Enumerable.Range(0, applicants)) results.Add(await flow.Step("score", _ => ScoreAsync(applicant)));
        await flow.WaitForApproval(approvals);
        return [.. results.Select(result => result.IsSuccess ? $"{result.Value}" : result.Errors[0].Message)];
    }

    static Task<Result<int>> ScoreAsync(int applicant) => Task.FromResult(applicant % 2 == 0 ? Result.Ok(applicant) : Result.Fail<int>("unknown"));
}

sealed class FluentResultSteps : WorkflowProgram<Screening, int, string[]>
{
    protected override int Input(Run run) => run.Size;

    protected override void Check(Run run, string[] result) => Assert.Equal(run.Items.Select(i => i % 2 == 0 ? $"{i}" : "unknown"), result);
}
