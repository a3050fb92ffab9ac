package coordinator

import (
	"archive/tar"
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"math"
	"strings"

	"swath/coordinator/files"
	"swath/sweeps"
	"swath/sweeps/command"
)

// secretsOfOutput returns the secrets to hide in a trial's log and files. Those of a reused trial come from another sweep.
func (c *Coordinator) secretsOfOutput(ctx context.Context, t *sweeps.Trial) (command.Secrets, error) {
	sw, err := c.store.Sweep(string(t.LatestAttempt().Sweep))
	if err != nil {
		return nil, ignoreNotFound(err) // the output is gone too
	}
	return c.secretsUnknownToReader(ctx, sw)
}

// secretsUnknownToReader is [Coordinator.SecretsToHide] without the values that the user has written too, in a sweep that reuses this one's results.
func (c *Coordinator) secretsUnknownToReader(ctx context.Context, sw *sweeps.Sweep) (command.Secrets, error) {
	secrets := c.SecretsToHide(ctx, sw)
	if len(secrets) == 0 {
		return nil, nil
	}
	reusing, err := c.store.ReusingSweeps(sw.ID)
	for _, id := range reusing {
		if other, err := c.store.Sweep(string(id)); err == nil && MayReadSecrets(ctx, other.By) {
			secrets = secrets.Without(c.SecretsOf(other))
		}
	}
	return secrets, err
}

// OpenArtifact opens an artifact as the context's user may see it.
func (c *Coordinator) OpenArtifact(ctx context.Context, trial sweeps.TrialKey, name string) (io.ReadSeekCloser, error) {
	_, t, err := files.ReadRecords(c.store, trial)
	if err != nil {
		return nil, err
	}
	secrets, err := c.secretsOfOutput(ctx, t)
	if err != nil {
		return nil, err
	}
	f, err := c.Files.Artifacts.Open(t, name)
	if err != nil || len(secrets) == 0 {
		return f, err
	}
	content, err := io.ReadAll(io.LimitReader(f, command.MaxFilteredFile+1))
	switch shown, leftOutFor := secrets.HideInContent(content); {
	case err != nil:
	case leftOutFor != "":
		err = fmt.Errorf("%w: %s", sweeps.ErrForbidden, leftOutNote(name, leftOutFor))
	case !bytes.Equal(shown, content):
		return struct {
			io.ReadSeeker
			io.Closer
		}{bytes.NewReader(shown), f}, nil
	default:
		_, err = f.Seek(0, io.SeekStart)
	}
	if err != nil {
		_ = f.Close() // the first error matters more
	}
	return f, err
}

func leftOutNote(name, secret string) string {
	return fmt.Sprintf("%s is left out, because it is a binary file that has %s; the sweep's owner can send it", name, secret)
}

// FilteredCheckpoint is a checkpoint for a reader who must not get all of it.
type FilteredCheckpoint struct {
	Notes []string // a sentence for each file that differs

	digest       string
	read         files.BlobReader
	replacements map[string]replacedFile // by the name in the archive
}

type replacedFile struct {
	name    string
	content []byte
}

// FilterCheckpoint returns nil if the context's user gets a checkpoint as it is stored.
func (c *Coordinator) FilterCheckpoint(ctx context.Context, digest string) (*FilteredCheckpoint, error) {
	if MayReadSecrets(ctx, "") {
		return nil, nil
	}
	owner, found := c.Files.SweepWithCheckpoint(digest)
	if !found {
		return nil, fmt.Errorf("%w: no trial has the checkpoint %.12s", sweeps.ErrNotFound, digest)
	}
	sw, err := c.store.Sweep(string(owner))
	if err != nil {
		return nil, err
	}
	secrets, err := c.secretsUnknownToReader(ctx, sw)
	if err != nil || len(secrets) == 0 {
		return nil, err
	}
	k := &FilteredCheckpoint{digest: digest, replacements: map[string]replacedFile{}}
	if k.read, err = c.Files.OpenBlob(digest); err != nil {
		return nil, err
	}
	err = files.EachEntry(io.NewSectionReader(k.read, 0, math.MaxInt64), func(h *tar.Header, entry io.Reader) error {
		if h.Size > command.MaxFilteredFile {
			return nil
		}
		content, err := io.ReadAll(entry)
		name, isSaved := strings.CutPrefix(h.Name, files.CheckpointPrefix)
		if !isSaved {
			name = "the checkpoint's record of metrics"
		}
		switch shown, leftOutFor := secrets.HideInContent(content); {
		case leftOutFor != "":
			k.replacements[h.Name] = replacedFile{h.Name + ".left-out.txt", []byte(leftOutNote(name, leftOutFor) + "\n")}
			k.Notes = append(k.Notes, leftOutNote(name, leftOutFor))
		case !bytes.Equal(shown, content):
			k.replacements[h.Name] = replacedFile{h.Name, shown}
			k.Notes = append(k.Notes, fmt.Sprintf("%s has %s in place of a secret of the sweep's owner", name, command.RedactedValue))
		}
		return err
	})
	if err != nil || len(k.Notes) == 0 {
		return nil, err
	}
	return k, nil
}

// CopyTo writes the archive. The reader cannot verify it, so the archive is completed only if the original has its digest.
func (k *FilteredCheckpoint) CopyTo(w io.Writer) error {
	hash := sha256.New()
	original := io.TeeReader(io.NewSectionReader(k.read, 0, math.MaxInt64), hash)
	archive := tar.NewWriter(w)
	buffer := make([]byte, 1<<20)
	err := files.EachEntry(original, func(h *tar.Header, content io.Reader) error {
		if other, isReplaced := k.replacements[h.Name]; isReplaced {
			h.Name, h.Size, content = other.name, int64(len(other.content)), bytes.NewReader(other.content)
		}
		if err := archive.WriteHeader(h); err != nil {
			return err
		}
		_, err := io.CopyBuffer(archive, content, buffer)
		return err
	})
	if err != nil {
		return err
	}
	if _, err := io.Copy(io.Discard, original); err != nil || hex.EncodeToString(hash.Sum(nil)) != k.digest {
		return errors.Join(err, files.DamageError(k.digest))
	}
	return archive.Close()
}
