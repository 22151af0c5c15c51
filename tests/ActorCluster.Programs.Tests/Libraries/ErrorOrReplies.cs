using ErrorOr;

namespace Programs.Libraries;

public interface IBoxOffice : IGrain
{
    Task<ErrorOr<int[]>> Sell(int count);
}

public sealed class BoxOfficeState
{
    public int Sold { get; set; }
}

public sealed class BoxOfficeGrain : Grain<BoxOfficeState>, IBoxOffice
{
    public Task<ErrorOr<int[]>> Sell(int count)
    {
        if (count <= 0) return Task.FromResult<ErrorOr<int[]>>(Error.Validation("Tickets.Count", "The count must be positive."));
        State.Sold += count;
        return Task.FromResult<ErrorOr<int[]>>(Enumerable.Range(State.Sold - count + 1, count).ToArray());
    }
}

sealed class ErrorOrReplies : CorrectProgram
{
    public override async Task RunAsync(Run run)
    {
        var office = run.Grain<IBoxOffice>();
        foreach (var n in run.CallNumbers) Assert.Equal(n * run.Size, (await office.Sell(run.Size)).Value[^1]);
        var error = (await office.Sell(0)).FirstError;
        Assert.Equal((ErrorType.Validation, "Tickets.Count"), (error.Type, error.Code));
    }
}
