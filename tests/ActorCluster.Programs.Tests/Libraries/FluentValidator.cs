using FluentValidation;
using FluentValidation.Results;

namespace Programs.Libraries;

public interface IGuestList : IGrain
{
    Task<ValidationResult> Invite(List<Guest> guests);
    [ReadOnly] Task<int> Count();
}

public sealed class Guest
{
    public required string Name { get; set; }
    public int Age { get; set; }
}

public sealed class GuestValidator : AbstractValidator<Guest>
{
    public GuestValidator()
    {
        RuleFor(guest => guest.Name).NotEmpty();
        RuleFor(guest => guest.Age).GreaterThanOrEqualTo(18);
    }
}

public sealed class GuestListState
{
    public List<Guest> Guests { get; set; } = [];
}

public sealed class GuestListGrain : Grain<GuestListState>, IGuestList
{
    readonly GuestValidator _validator = new();

    public Task<ValidationResult> Invite(List<Guest> guests)
    {
        var result = new ValidationResult(guests.Select(_validator.Validate).ToList());
        if (result.IsValid) State.Guests.AddRange(guests);
        return Task.FromResult(result);
    }

    public Task<int> Count() => Task.FromResult(State.Guests.Count);
}

sealed class FluentValidator : CorrectProgram
{
    public override async Task RunAsync(Run run)
    {
        var list = run.Grain<IGuestList>();
        if (!run.IsRestarted) await list.Invite([.. run.Items.Select(i => new Guest { Name = $"guest{i}", Age = 30 })]);
        foreach (var n in run.CallNumbers)
        {
            Assert.True((await list.Invite([new() { Name = "Ann", Age = 40 }])).IsValid);
            Assert.Equal(run.Size + n, await list.Count());
        }

        Assert.Equal("Age", Assert.Single((await list.Invite([new() { Name = "Bo", Age = 9 }])).Errors).PropertyName);
    }
}
