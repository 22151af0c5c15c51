using ActorCluster.Protocol.Grains;

namespace ActorCluster.Calls.Transfer;

/// <summary>Collects the verdicts of one pass over an import.</summary>
sealed class ImportTally(GrainImportOptions options)
{
    readonly List<GrainImportMessage> _problems = [], _warnings = [];
    long _created, _replaced, _skipped;

    public long Grains => _created + _replaced + _skipped;

    /// <summary>Gets whether the pass must end. A check continues after a problem, so that the user can fix several lines at once.</summary>
    public bool MustStop => _problems.Count >= (options.DryRun ? TransferLimits.Messages : 1);

    public bool IsProblem(ImportVerdict verdict) =>
        verdict.Status == ImportStatus.Rejected
        || (verdict.Status is ImportStatus.Exists or ImportStatus.Changed && options.Existing != ExistingGrains.Skip);

    public void Add(long line, string identity, ImportVerdict verdict)
    {
        if (IsProblem(verdict)) AddProblem(line, identity, ProblemOf(verdict));
        else if (verdict.Status is ImportStatus.Exists or ImportStatus.Changed)
        {
            _skipped++;
            if (verdict.Status == ImportStatus.Changed && _warnings.Count < TransferLimits.Messages)
                _warnings.Add(new(line, identity, "the grain was skipped, because it does not have the version in 'ifVersion'"));
        }
        else
        {
            if (verdict.Status == ImportStatus.Created) _created++;
            else _replaced++;
            if (verdict.Message.Length > 0 && _warnings.Count < TransferLimits.Messages && !_warnings.Exists(known => known.Text == verdict.Message))
                _warnings.Add(new(line, identity, verdict.Message));
        }
    }

    public void AddProblem(long line, string? identity, string text)
    {
        if (_problems.Count < TransferLimits.Messages) _problems.Add(new(line, identity, TransferSizes.Shorten(text)));
    }

    /// <exception cref="GrainImportException">There was a problem.</exception>
    public GrainImportResult Complete() => _problems.Count == 0
        ? new GrainImportResult(_created, _replaced, _skipped, _warnings)
        : throw new GrainImportException([.. _problems.OrderBy(problem => problem.Line)], options.DryRun ? 0 : _created + _replaced);

    string ProblemOf(ImportVerdict verdict) => verdict.Status switch
    {
        ImportStatus.Changed => "the grain does not have the version in 'ifVersion'; export it again, or set the option 'existing' to skip",
        ImportStatus.Exists => "the grain already exists; set the option 'existing' to skip or replace",
        _ => verdict.Message,
    };
}
