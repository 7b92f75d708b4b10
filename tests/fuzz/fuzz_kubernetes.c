/* Whatever an API server answers is read as an error, as a member's Lease and as an election's. A Lease
 * that was claimed then reads as the claimant's, whatever it held before. */
#include "medium/kubernetes/answer.h"
#include "medium/kubernetes/lease.h"
#include "medium/kubernetes/rows.h"

#include <assert.h>

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t length);

static const irx__kube_names names = {.lease = "billing", .label = "billing"};

static void claim(const irx__kube_lease *lease)
{
    const irx_record *record = &lease->ledger.record;
    const irx__ledger_facts facts = {.epoch = IRX__KUBE_EPOCH, .label = "web"};
    const irx_op op = {
        .kind = IRX_OP_CLAIM,
        .epoch = IRX__KUBE_EPOCH,
        .session = {1, 2},
        .term = 7,
        .incarnation = {3, 4},
        .expected = {record->incarnation, record->term, record->session, record->beat}};
    irx__ledger after;
    irx__kube_lease next;
    bool changed;
    if (irx__kube_lease_apply(lease, &op, &facts, &after, &changed) != IRX_RESULT_OK) {
        return;
    }
    char *text = irx__kube_lease_print(lease, &names, &op, &after.record, 0);
    yyjson_doc *document = yyjson_read(text, strlen(text), 0);
    assert(!irx__kube_lease_read(yyjson_doc_get_root(document), 0, &next));
    assert(irx_id_equal(next.ledger.record.session, op.session) && next.our_term == op.term);
    yyjson_doc_free(document);
    free(text);
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t length)
{
    const irx__kube_answer answer = irx__kube_answer_read("x", 403, (const char *)bytes, length);
    irx__kube_lease lease;
    irx__kube_rows rows = {0};
    irx__table one = {0};
    assert(!strchr(answer.why.text, '\n'));
    if (irx__kube_row_read(answer.root, &names, &one)) {
        irx__kube_rows_put(&rows, &one, answer.root, 1);
        irx__kube_rows_put(&rows, &one, answer.root, 2);
        irx__kube_rows_remove(&rows, one.rows->session);
        assert(rows.table.count == 0);
    }
    if (!irx__kube_lease_read(answer.root, 0, &lease)) {
        free(irx__kube_lease_value(&lease, &length));
        claim(&lease);
    }
    irx__table_free(&one);
    irx__kube_rows_free(&rows);
    yyjson_doc_free(answer.document);
    return 0;
}
