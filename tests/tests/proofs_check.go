// Checks a checkpoint, an inclusion proof and the tiles with the notes and Merkle logs of the Go project.
// Arguments: key file, directory of a package, evidence ID, URL of the log.
package main

import (
	"encoding/base64"
	"fmt"
	"io"
	"net/http"
	"os"
	"strings"

	"golang.org/x/mod/sumdb/note"
	"golang.org/x/mod/sumdb/tlog"
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

type tiles string

func (tiles) Height() int                     { return 8 }
func (tiles) SaveTiles([]tlog.Tile, [][]byte) {}
func (url tiles) ReadTiles(wanted []tlog.Tile) (data [][]byte, err error) {
	for _, tile := range wanted {
		// C2SP has no height in the path.
		response := must(http.Get(string(url) + strings.Replace(tile.Path(), "tile/8/", "/tile/", 1)))
		data = append(data, must(io.ReadAll(response.Body)))
	}
	return data, nil
}

func main() {
	var keys []note.Verifier
	for _, line := range strings.Split(string(must(os.ReadFile(os.Args[1]))), "\n") {
		if strings.HasPrefix(line, "key ") {
			keys = append(keys, must(note.NewVerifier(line[4:])))
		}
	}
	data := os.Args[2] + "/data/"
	signed := must(note.Open(must(os.ReadFile(data+"checkpoint.txt")), note.VerifierList(keys...)))
	var origin, root string
	var tree tlog.Tree
	must(fmt.Sscan(signed.Text, &origin, &tree.N, &root))
	tree.Hash = must(tlog.ParseHash(root))

	// The last entry of the history is the last one of the log.
	words := strings.Fields(string(must(os.ReadFile(data + os.Args[3] + "/history.txt"))))
	leaf := tlog.RecordHash(must(base64.StdEncoding.DecodeString(words[len(words)-3])))
	var proof tlog.RecordProof
	for rest := must(base64.StdEncoding.DecodeString(words[len(words)-1])); len(rest) > 0; rest = rest[32:] {
		proof = append(proof, *(*tlog.Hash)(rest))
	}
	must(0, tlog.CheckRecord(proof, tree.N, tree.Hash, tree.N-1, leaf))
	fromTiles := must(tlog.ProveRecord(tree.N, tree.N-1, tlog.TileHashReader(tree, tiles(os.Args[4]))))
	must(0, tlog.CheckRecord(fromTiles, tree.N, tree.Hash, tree.N-1, leaf))
	fmt.Println(len(signed.Sigs))
}
